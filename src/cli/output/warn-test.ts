/** For the warnings of a command that make a pass wrong, or put data at risk, if a test has started the command. */
import type { Qualifier } from '../../base/notices/qualifier.ts';
import { runVariable } from '../../run/addresses/variables.ts';
import { askSupervisor } from '../../supervisor/control/client.ts';
import { controlFolder, socketPath } from '../../supervisor/control/path.ts';
import { warn } from './warn.ts';

/**
 * Adds the warning to the list of the test around this command, which then shows the warning. Without such a test,
 * prints the warning. `ended`: the warning has ended the test, so the command must not go on.
 */
export async function warnTest(item: Qualifier): Promise<'goes-on' | 'ended'> {
  const stateDir = process.env[runVariable];
  const folder = stateDir ? controlFolder() : null;
  const socket = stateDir && folder?.ok ? socketPath(folder.value, { type: 'cluster', stateDir }) : null;
  const reply =
    socket === null ? null : await askSupervisor(socket, { command: 'warn', code: item.code, text: item.text });
  if (reply?.ok === false && reply.code === 'test-ended') return 'ended';
  if (reply?.ok !== true) warn(item);
  return 'goes-on';
}
