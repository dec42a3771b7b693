/** Tells to which checkout a run of an earlier release belongs. */
import { dirname, resolve } from 'node:path';
import { defaultProcfile } from '../run/options.ts';
import { askSupervisor } from '../supervisor/control/client.ts';
import { originAt } from '../supervisor/control/origin.ts';
import { formerSource, socketPath, sourceText } from '../supervisor/control/path.ts';
import type { RunStatus } from '../supervisor/control/protocol.ts';

const environmentTimeoutMs = 2_000;

/**
 * For a Procfile that links into another folder, releases up to 0.10.0 report the link's target as the run's source.
 * Resolves to the link, or to null for any other run. If a cleaner has deleted the note, this asks the run.
 */
export async function linkOf(socket: string, { pid, source: reported }: RunStatus): Promise<string | null> {
  const origin = originAt(socket);
  let source = origin?.pid === pid ? origin.source : null;
  if (source === null && reported && socket === socketPath(dirname(socket), { type: 'procfile', file: reported })) {
    const reply = await askSupervisor(socket, { command: 'environment' }, environmentTimeoutMs);
    const { cwd, procfile } = (reply?.ok === true && reply.environment) || {};
    if (cwd !== undefined) source = { type: 'procfile', file: resolve(cwd, procfile ?? defaultProcfile) };
  }
  const former = source && formerSource(source);
  return source !== null && former !== null && sourceText(former) === reported ? sourceText(source) : null;
}
