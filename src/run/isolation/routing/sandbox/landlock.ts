/** The sandbox of Linux: see landlock.c. */
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pollUntil } from '../../../../base/async/poll-until.ts';
import { err, ok, type Result } from '../../../../base/result.ts';
import { listed } from '../../../../base/text/english.ts';
import { isAlive } from '../../../../supervisor/process/alive.ts';
import { openCProgram } from '../../../programs/c-program.ts';
import { programsFolder } from '../../../programs/programs.ts';
import type { TestSockets } from '../../servers/test-sockets.ts';
import { parseLog } from './landlock-log.ts';
import type { Denials, Mechanism } from './mechanism.ts';

interface Log {
  readonly library: string;
  readonly path: string;
  close(): void;
}

/** How long a running program gets to load the library, in case it has only just been executed. */
const loadTimeoutMs = 300;

/** The error says why it cannot be used. */
export async function openLandlock(testSockets: TestSockets): Promise<Result<Mechanism, string>> {
  const program = await openCProgram(programsFolder, 'landlock');
  if (!program.ok) return program;
  let log: Result<Log, string> = err('it has not been started');
  return ok({
    deniesSockets: false,
    error: 'Permission denied',
    code: 'EACCES',
    wrapperFor: ({ ports }) => [
      program.value.path,
      ...(log.ok ? ['--log', log.value.library, log.value.path] : []),
      ports.join(),
    ],
    async startLog() {
      log = await openLog(testSockets);
    },
    denials: async () =>
      log.ok ? readLog(log.value.path) : { calls: [], unreported: `any call without its log (${log.error})` },
    close() {
      program.value.close();
      if (log.ok) log.value.close();
    },
  });
}

async function openLog(testSockets: TestSockets): Promise<Result<Log, string>> {
  const library = await openCProgram(programsFolder, 'landlock-log.so');
  if (!library.ok) return library;
  const folder = dirname(library.value.path);
  testSockets.announceFolder(folder);
  const path = join(folder, 'sandbox.log');
  writeFileSync(path, '');
  // Root's programs can become other users.
  chmodSync(path, process.geteuid?.() === 0 ? 0o622 : 0o600);
  return ok({ library: library.value.path, path, close: library.value.close });
}

async function readLog(path: string): Promise<Denials> {
  const first = parseLog(readFileSync(path));
  let unobserved = [...first.unobserved];
  await pollUntil(
    () => {
      const latest = parseLog(readFileSync(path)).unobserved;
      unobserved = unobserved.filter(([pid, name]) => latest.get(pid) === name);
      return !unobserved.some(([pid]) => isAlive(pid));
    },
    { timeoutMs: loadTimeoutMs },
  );
  const names = [...new Set(unobserved.map(([, name]) => name))];
  return { calls: first.calls, unreported: names.length === 0 ? null : `the calls of ${listed(names, 'and')}` };
}
