/**
 * Shows a recorded cluster in the dashboard as if it ran now, so that its screens are the same each time. The cluster stands still until
 * somebody acts on it. Then it shows what the next fault of the recording has done, or that it is healed. The dashboard is the build's.
 *
 * Arguments: the recording, the build's dashboard.mjs, and `tour`, or `election` or `no-quorum` for a single moment.
 */
import { pathToFileURL } from 'node:url';
import { ok } from '../../../src/base/result.ts';
import type { WriteFacts } from '../../../src/chaos/load/write-facts.ts';
import { readRecording } from '../../../src/chaos/recording/read.ts';
import { Replay } from '../../../src/chaos/recording/replay.ts';
import type { FaultFacts, Observation } from '../../../src/supervisor/observe/model.ts';
import { namesIn } from '../../../src/supervisor/observe/process-names.ts';
import { type Interval, lanesOf } from '../../../src/ui/view-model/lanes.ts';
import { keymap } from '../../ui/keymap.ts';

/** So long before a fault, nothing is left of the one before. */
const beforeMs = 100;
/** How long the consequences of something that heals by itself take, such as a new leader's first heartbeats. */
const afterMs = 3_000;
/** The gentle load writes so often. */
const writeEveryMs = 50;
const writeTookMs = 4;

const [, , file = '', dashboardFile = '', scene = ''] = process.argv;
const recorded = readRecording(file);
if (!recorded.ok) throw new Error(recorded.error);
const replay = new Replay(recorded.value);
const whole = replay.observationAt(replay.toMs, true);
const lanes = lanesOf(whole.events, namesIn(whole));

const faults = whole.events.flatMap((event) => (event.type === 'fault-injected' ? [event.fault] : []));
/** The last two are kills that leave no quorum. The others are those of the tour. */
const [ofTour, lastTwo] = [faults.slice(0, -2), faults.slice(-2)];
const moments = momentsOf(scene);

let now = observationAt(moments.shift() ?? 0);
let loadSinceMs: number | null = null;

/** Returns the moments that are shown one after the other, in Unix milliseconds. */
function momentsOf(name: string): number[] {
  switch (name) {
    case 'tour':
      return ofTour.flatMap((fault) => [fault.injectedMs - beforeMs, consequencesMs(fault)]);
    case 'election':
      return ofTour.filter(({ command }) => command.startsWith('kill ')).map(consequencesMs);
    default:
      return lastTwo.map(consequencesMs);
  }
}

/** Returns the moment at which all is seen that a fault does. */
function consequencesMs({ id, healsMs }: FaultFacts): number {
  const healed = whole.events.find((event) => event.type === 'fault-healed' && event.id === id)?.atMs ?? 0;
  return healsMs === null ? healed + afterMs : healed - beforeMs;
}

function observationAt(atMs: number): Observation {
  return replay.observationAt(replay.clockOf(atMs));
}

function goOn(): void {
  const next = moments.shift();
  if (next !== undefined) now = observationAt(next);
}

/** Makes up the writes of a client that asks all members in turn: one under a fault fails it, and without a leader it waits. */
function writes(): readonly WriteFacts[] {
  if (loadSinceMs === null) return [];
  const names = now.processes.map(({ name }) => name);
  const isWithin = (atMs: number) => (one: Interval) => one.fromMs <= atMs && atMs < one.toMs;
  const reigns = [...lanes.values()].flatMap(({ leads }) => leads);
  const all: WriteFacts[] = [];
  for (let atMs = loadSinceMs; atMs < now.atMs; atMs += writeEveryMs) {
    const lane = lanes.get(names[all.length % names.length] ?? '');
    const isFailed = lane?.faulted.some(isWithin(atMs)) === true;
    const next = Math.min(...reigns.filter(({ toMs }) => toMs > atMs).map(({ fromMs }) => fromMs));
    all.push({ atMs, tookMs: Math.max(0, next - atMs) + writeTookMs, isFailed });
  }
  return all;
}

const { openDashboard }: typeof import('../../../src/ui/open.ts') = await import(pathToFileURL(dashboardFile).href);
const dashboard = openDashboard({
  source: {
    title: scene,
    observation: () => now,
    subscribe: () => () => {},
    history: null,
    act: async () => {
      goOn();
      return ok('');
    },
    load: {
      get isOn() {
        return loadSinceMs !== null;
      },
      toggle: async () => {
        loadSinceMs = now.atMs;
        goOn();
        return 'The load is on.';
      },
      writes,
      read: async (name, consistency) => {
        const member = now.processes.find((one) => one.name === name)?.member;
        const hasAnswer = consistency === 'serializable' || member?.leader !== '0';
        return hasAnswer ? String(member?.appliedIndex) : null;
      },
    },
  },
  ...{ keymap, theme: 'dark', isThemeGuessed: false, environment: {}, offsetMinutes: 0 },
  ...{ input: process.stdin, output: process.stdout, tour: scene === 'tour' ? 'en' : null },
  onQuit: () => dashboard.close(),
  onTerminalTaken: () => {},
  onFailed: (error) => {
    throw error;
  },
});
