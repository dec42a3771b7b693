/**
 * Lets a clusterctl command inside a test recognize the test's own `-f` or `--members`. Inside `test -f Procfile.dev`,
 * `fault -f Procfile.dev kill db` means the test, and not the development run of that file.
 */
import { parseObject } from '../../../base/json/json-check.ts';
import { testFlagsVariable, testOf } from '../../../supervisor/control/origin.ts';
import { procfileIdentity, realPath, type Source } from '../../../supervisor/control/path.ts';
import { procfileOf, type RunOptions } from '../../options.ts';

/** Returns the variable that describes a test to its commands. The pid tells apart two tests with equal flags. */
export function testFlagsEnv(options: RunOptions): Readonly<Record<string, string>> {
  const hasProcfile = options.members === null && (options.remote === null || options.procfile !== null);
  const identity = hasProcfile ? procfileIdentity(procfileOf(options)) : null;
  const members = options.members ?? options.procfileCluster?.members ?? null;
  return { [testFlagsVariable]: JSON.stringify({ pid: process.pid, identity, members }) };
}

/**
 * Whether the flags of a command mean the test around the command, which has this state folder. `named` is the run that the flags
 * would mean outside a test.
 */
export function repeatsTestFlags(command: RunOptions, named: Source, stateDir: string): boolean {
  const description = process.env[testFlagsVariable] ?? '';
  const test = parseObject(description);
  if (test === null || command.number !== null) return false;
  if (command.stateDir !== null && realPath(command.stateDir) !== realPath(stateDir)) return false;

  const hasProcfile = procfileIdentity(procfileOf(command)) === test['identity'];
  const isRepeated = command.members === null ? hasProcfile : command.members === test['members'];
  const isStartedByScript = testOf(named) === description;
  return isRepeated && !isStartedByScript;
}
