/** Explains a failure: the response, the log lines that the run without faults lacks, and what to change. Pure. */
import { abridged } from '../../base/shortened.ts';
import { maskPasswords } from '../../base/shown-url.ts';
import { groupOf, isEtcd, selectorsOf } from '../../supervisor/participant.ts';
import type { ProcessOutput } from '../evidence/result.ts';
import { crashErrorOf } from '../runner/crash-error.ts';
import type { Scenario } from '../scenario/scenario.ts';
import { calledBy, groupsOf, peersIn } from '../topology.ts';
import type { Ran, Sighting } from './confirm.ts';
import { isPermanent } from './trial.ts';

export interface Explanation {
  /** The status and the start of the body, or a command's output, of the attempt that failed. */
  readonly response?: string | undefined;
  /** The new log lines of each process, the likeliest cause first. */
  readonly log?: readonly ProcessOutput[];
  readonly hint?: string | undefined;
}

type Failed = Pick<Sighting, 'trial' | 'symptom' | 'ran'>;

const processesMax = 3;
const linesMax = 4;
const lineLengthMax = 300;
const errorWord =
  /error|exception|fatal|panic|fail|refused|reset|closed|lost|time.?out|timed out|unavailable|terminat/i;
/** The frames and the boilerplate of stack traces. */
const traceLine =
  /^(?:\s*[^\p{L}]*$|\s+(?:at|from|File|raise|throw) |\s+[\w$[\]()]+: .*[,{[]$|\t|Traceback |Node\.js v|node:|goroutine |During handling |The above exception |\(Background on )/u;

export function explain(failed: Failed, baseline: Ran, scenario: Scenario): Explanation {
  const { status, body = '' } = failed.symptom.failure ?? {};
  const response = `${status ?? ''} ${body}`.replace(/\s+/g, ' ').trim();
  return {
    response: response === '' ? undefined : shown(response),
    log: newLines(baseline.logs, logsByRelevance(failed), failed.symptom.process),
    hint: silenceHint(failed) ?? needsHint(failed, scenario) ?? slownessHint(failed, scenario),
  };
}

/** Order: the failed process, then callers, then servers. An etcd is quoted only if it crashed. */
function logsByRelevance({ symptom, ran: { result, logs } }: Failed): readonly ProcessOutput[] {
  const { participants = [], calls = [] } = result.topology ?? {};
  const others = participants.filter((participant) => !isEtcd(participant)).map(({ name }) => name);
  const probed = result.probes?.find(({ name }) => name === symptom.subject)?.processes ?? [];
  const callers = others.filter((name) => calls.some(({ caller }) => caller === name));
  const names = new Set([symptom.process, ...probed, ...callers, ...others]);
  return [...names].flatMap((name) => logs.find((log) => log.name === name) ?? []);
}

/** Returns a few lines of each log that differ from the baseline, and from each other, in more than numbers and ids. */
export function newLines(
  baseline: readonly ProcessOutput[],
  logs: readonly ProcessOutput[],
  crashed?: string,
): readonly ProcessOutput[] {
  const known = new Set(baseline.flatMap(({ lines }) => lines.map(shapeOf)));
  const outputs = logs.map(({ name, lines }) => {
    const crash = name === crashed ? crashErrorOf(lines) : undefined;
    const fresh: string[] = [];
    for (const line of lines) {
      if (!known.has(shapeOf(line)) && !traceLine.test(line) && !crash?.includes(line)) fresh.push(line);
      known.add(shapeOf(line));
    }
    const unindented = fresh.filter((line) => !/^\s/.test(line));
    const messages = unindented.length > 0 || crash !== undefined ? unindented : fresh;
    const errors = messages.filter((line) => errorWord.test(line));
    const chosen = messages.length > linesMax && errors.length > 0 ? errors : messages;
    // The first lines tell how it began, and the last ones why it stayed so.
    const ends = chosen.filter((_, at) => at < linesMax / 2 || at >= chosen.length - linesMax / 2);
    return { name, lines: [...(crash === undefined ? [] : [crash]), ...ends].map(shown) };
  });
  return outputs.filter(({ lines }) => lines.length > 0).slice(0, processesMax);
}

function shapeOf(line: string): string {
  return line
    .replace(/clusterctl-[\w-]+/g, '')
    .replace(/[\w-]+/g, (word) => (/\d|^\w{32,}$/.test(word) ? '0' : word))
    .replace(/\s+/g, ' ');
}

function shown(text: string): string {
  return abridged(maskPasswords(text.trim()), lineLengthMax);
}

/** A silent connection causes no error that a finding could quote. */
function silenceHint({ trial, symptom }: Failed): string | undefined {
  if (symptom.type !== 'outage' || !trial.some(isPermanent)) return undefined;
  return 'the old connections stay silent, and only new ones work: give the client a timeout or a heartbeat that makes it reconnect';
}

/** A limit on `latency` withdraws the excuse for a slow dependency, which its user may not have intended. */
function slownessHint({ trial: [fault, another], symptom }: Failed, { probes }: Scenario): string | undefined {
  const probe = probes.find(({ name }) => name === symptom.subject);
  if (probe?.type !== 'polled' || probe.limits.latency === null || probe.needs !== undefined) return undefined;
  if (fault?.candidate.harm !== 'slows' || another !== undefined || symptom.code !== 'outage') return undefined;
  const { verb, aim } = fault.candidate;
  return `latency requires good responses while ${aim.group} is slow. If a timely error is enough, add "${verb} ${aim.group}" to explore.except: cuts still test the timeout`;
}

/** A probe may depend on a process that its own process never calls, such as the only worker behind a queue. */
function needsHint({ trial, symptom, ran: { result } }: Failed, { probes }: Scenario): string | undefined {
  const { topology } = result;
  const probe = probes.find(({ name }) => name === symptom.subject);
  if (topology === undefined || probe?.type !== 'polled' || symptom.type !== 'outage') return undefined;
  const probed = result.probes?.find(({ name }) => name === probe.name)?.processes ?? [];
  if (probed.length === 0 || symptom.code === 'not-recovered') return undefined;
  const reached = new Set(topology.participants.filter(({ name }) => probed.includes(name)));
  for (const { name } of reached) for (const server of calledBy(topology, name)) reached.add(server);
  const needs = probe.needs ?? groupsOf([...reached]);
  const missing = groupsOf(
    topology.participants.filter(
      (participant) =>
        !reached.has(participant) &&
        !selectorsOf(participant).some((name) => needs.includes(name)) &&
        peersIn(topology, groupOf(participant)).length === 1 &&
        trial.some(({ candidate }) => candidate.aim.names.includes(participant.name)),
    ),
  );
  if (missing.length === 0) return undefined;
  return `if ${probe.name} cannot work without ${missing.join(' and ')}, this is not a bug: set needs: [${[...needs, ...missing].join(', ')}] on the probe`;
}
