/** The disk of a process, as faults see it. A bundled member simulates its own; other processes need the tracer. */
import { pause } from '../../base/async/pause.ts';
import { pollUntil } from '../../base/async/poll-until.ts';
import { err, ok } from '../../base/result.ts';
import { awaitsStart, fileMatcher, fileName } from '../model/file-call.ts';
import type { FaultProcesses } from '../model/processes.ts';
import {
  type Disk,
  type DiskRule,
  failsCalls,
  findProcess,
  type MemberBackend,
  type Outcome,
  success,
} from '../model/tools.ts';
import { findUntracedWriter, locateDataFolder } from './folder.ts';
import type { TracerResponse } from './protocol.ts';
import { blindBecause, describeFailures, describeLoss, firstOf } from './report.ts';
import type { DiskTracer } from './tracer.ts';

/** Syncs are held this long before a power failure, which would otherwise rarely fall between a write and its sync. */
const holdMs = 50;
/** How long a process may take to exit after a disk error. Healing starts it only if it is down by then. */
const exitMs = 1_000;
/** SQLite, LMDB, libmdbx and Berkeley DB share memory through these files, and rebuild them after a crash. */
const sharedMemoryFiles = ['*-shm', 'lock.mdb', '*-lock', '*.lck', '*-lck', '__db.0*'];

export function memberDisk(name: string, members: MemberBackend, processes: FaultProcesses): Disk {
  const untraced = (flag: string) =>
    err(`${flag} works only on traced processes, and ${name} is not traced: leave it out`);
  return {
    admitDamage: () => success,
    setRule: async (rule) => (rule?.writesShort ? untraced('--short') : members.setDisk(name, rule)),
    async watchHits(rule) {
      const hits = async () => (await members.syncsHit(name)) ?? 0;
      const before = await hits();
      // A member that has exited cannot report the error.
      return async () => (failsCalls(rule) && !isRunning(name, processes)) || (await hits()) > before;
    },
    async cutPower({ isStrict, keeps }) {
      if (isStrict || keeps) return untraced(isStrict ? '--strict' : '--keep');
      const asked = members.losePower(name);
      // The member discards its writes itself.
      const wasPaused = findProcess(name, { processes })?.paused === true;
      if (wasPaused) processes.resume(name);
      const lost = await asked;
      if (!lost.ok) {
        if (wasPaused) processes.pause(name);
        return lost;
      }
      await processes.kill(name);
      if (lost.value === null)
        return ok({
          lostWrites: [],
          doubt: `the power failure of ${name} is incomplete: the member has not responded`,
        });
      processes.note(name, `${lost.value} bytes were not synced, and are lost`);
      return ok({ lostWrites: lost.value === 0 ? [] : [{ process: name, file: null, bytes: lost.value }] });
    },
  };
}

export function tracedDisk(name: string, tracer: DiskTracer, stateDir: string, processes: FaultProcesses): Disk {
  const { realPath, isInStateDir } = locateDataFolder(tracer.folder, stateDir);
  const unseenSyncs = (reason: string) => `cannot see every sync of ${name}, because ${reason}`;
  const exclusions = [...sharedMemoryFiles, ...tracer.notData].map(fileMatcher);
  const isData = (file: string) => !exclusions.some((matches) => matches(file));

  async function hitsOf({ slowMs, error, isFull }: DiskRule): Promise<number> {
    const status = await tracer.status();
    if (!status.ok) return 0;
    const { delayedSyncs, failedSyncs, refusedWrites } = status.value;
    return (slowMs > 0 ? delayedSyncs : 0) + (error === null ? 0 : failedSyncs) + (isFull ? refusedWrites : 0);
  }

  async function checkVisible(): Promise<Outcome> {
    const status = await tracer.status();
    if (!status.ok) return status;
    const { blindness } = status.value;
    return blindness === null ? success : err(unseenSyncs(blindBecause[blindness]));
  }

  function doubtAbout(response: TracerResponse): string | undefined {
    const { writes, blindness, failed, kept, held, unsyncedMappings } = response;
    if (blindness !== null) return `the tracer ${unseenSyncs(blindBecause[blindness])}: use a plain kill`;
    if (failed.length > 0)
      return `cannot take back writes to ${describeFailures(response)}: check permissions and free space, and that no other process changes the folder`;
    // A process that is starting has had no reason to sync its mappings yet.
    if (held !== null && tracer.aim !== null && awaitsStart(tracer.aim)) return undefined;
    const unsynced = unsyncedMappings.filter(isData).map(fileName);
    if (unsynced.length > 0)
      return `${name} writes to ${firstOf(unsynced)} through mmap without any sync, and such writes cannot be taken back: sync the mapping, turn off mmap, or list the file in the notData setting of ${name}`;
    const mapped = kept.filter(({ reason }) => reason === 'mapped');
    if (writes > 0 || held !== null || (mapped.length > 0 && !mapped.some(({ file }) => isData(file))))
      return undefined;
    return mapped.length > 0
      ? `${name} writes only through mmap, so the power failure cannot reveal a missing sync: turn off mmap in ${name}, or use a plain kill`
      : `${name} has not written to ${tracer.folder}: check its data setting`;
  }

  return {
    calls: {
      setAim: (aim) => tracer.setAim(aim).then((reply) => (reply.ok ? success : reply)),
      isHeld: () => tracer.status().then((reply) => (reply.ok ? ok(reply.value.held !== null) : reply)),
      takeNew: () =>
        tracer.listCalls().then((reply) => (reply.ok ? reply.value.calls.filter(({ file }) => isData(file)) : [])),
      untested: () => [...tracer.untested].filter(isData).map((file) => fileName(file) || 'further files'),
      lastCut: () => tracer.lastCut,
    },
    admitDamage(isForced) {
      // The folder may have become a symbolic link since the run was planned.
      if (isInStateDir || isForced) return success;
      return err(`the data folder of ${name} leads out of the state folder, to ${realPath}: add --force`);
    },
    async setRule(rule) {
      const endsErrors = failsCalls(tracer.rule) && !failsCalls(rule);
      const reply = await tracer.setRule(rule);
      if (!reply.ok) return reply;
      if (endsErrors && reply.value.failedSyncs + reply.value.refusedWrites > 0)
        await pollUntil(() => !isRunning(name, processes), { timeoutMs: exitMs });
      return success;
    },
    async watchHits(rule) {
      const before = await hitsOf(rule);
      return async () => (await hitsOf(rule)) > before;
    },
    async cutPower(powerLoss) {
      const writer = findUntracedWriter(realPath, tracer.pid);
      const sharing = writer && fileName(`process ${writer.pid} (${writer.program}) also writes to ${writer.file}`);
      const visible = sharing === null ? await checkVisible() : err(unseenSyncs(sharing));
      if (!visible.ok) return err(`--lose-unsynced ${visible.error}: use a plain kill`);
      await tracer.holdSyncs();
      await pause(holdMs, new AbortController().signal);
      const release = processes.hold();
      // The supervisor kills first, so that it does not take the exit for a crash.
      const [, cut] = await Promise.all([processes.kill(name), tracer.cutPower(powerLoss)]).finally(release);
      if (!cut.ok) return ok({ lostWrites: [], doubt: `the power failure of ${name} is incomplete: ${cut.error}` });
      const { summary, lines } = describeLoss(cut.value);
      for (const line of lines) processes.note(name, line);
      const lostWrites = cut.value.lost.map((loss) => ({ process: name, ...loss }));
      return ok({ summary, lostWrites, doubt: doubtAbout(cut.value) });
    },
  };
}

function isRunning(name: string, processes: FaultProcesses): boolean {
  return findProcess(name, { processes })?.state === 'running';
}
