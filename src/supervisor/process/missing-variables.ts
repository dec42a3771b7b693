/** Observes whether the programs of a process that has just started have inherited certain variables. */
import { pollUntil } from '../../base/async/poll-until.ts';
import type { EnvironmentTable, RunningProgram } from '../../base/system/api.ts';
import { system } from '../../base/system/system.ts';
import { treeMembers } from './inspect.ts';

/** How long wrappers such as `sh` and `env` may take to start their program. */
const startMs = 250;
/** Redis, nginx and others overwrite their environment with a title, and on macOS it follows the command. */
const intactEnvironment = /^(?:[^=\0]+=[^\0]*\0)*$/;

/** Resolves to those `keys` that no program below `pid` has. It takes `startMs` unless some are missing. */
export async function missingVariables(pid: number, keys: readonly string[]): Promise<readonly string[]> {
  let before: readonly string[] = [];
  let missing: readonly string[] = [];
  const isConfirmed = async () => {
    const now = missingIn(await system.environments(), pid, keys, system.program);
    // The reads of one poll are not atomic.
    [missing, before] = [now.filter((key) => before.includes(key)), now];
    return missing.length > 0;
  };
  if (keys.length > 0) await pollUntil(isConfirmed, { timeoutMs: startMs });
  return missing;
}

/** Only the leaves of the tree count, because a wrapper has what it withholds. Empty if an environment is unknown. Pure. */
export function missingIn(
  table: EnvironmentTable,
  pid: number,
  keys: readonly string[],
  program: (pid: number) => Pick<RunningProgram, 'command'>,
): readonly string[] {
  const all = new Map(
    table.ids([pid]).flatMap((id) => {
      const status = table.status(id);
      return status === null ? [] : [[id, status] as const];
    }),
  );
  if (!all.has(pid)) return [];
  const parents = new Set([...all.values()].map(({ parentId }) => parentId));
  const environments = treeMembers(pid, all)
    .filter((id) => !parents.has(id))
    .map((id) => {
      const environment = table.environment(id);
      // During an exec or an exit, which can last on a busy machine, both the environment and the command are empty.
      return environment === '' && program(id).command === '' ? null : environment;
    });
  const lacks = (environment: string | null, key: string) =>
    environment !== null && intactEnvironment.test(environment) && !`\0${environment}`.includes(`\0${key}=`);
  return keys.filter((key) => environments.every((environment) => lacks(environment, key)));
}
