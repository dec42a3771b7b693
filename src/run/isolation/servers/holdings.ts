/** Describes what the processes of a run use. A test asks each running `start` for this (development.ts). */
import { createHash } from 'node:crypto';
import { movedPath } from '../../../base/paths.ts';
import type { DockerEngine } from '../../../supervisor/containers/docker-engine.ts';
import { realPath } from '../../../supervisor/control/path.ts';
import type { FolderMove, Holdings } from '../../../supervisor/control/protocol.ts';
import { expanded } from '../../../supervisor/etcd/endpoint.ts';
import type { SupervisedProcess } from '../../../supervisor/process/process.ts';
import type { ProcessSpec } from '../../../supervisor/process/spec.ts';

/** Never rejects. If an engine does not respond, the reply has the ids that are known without the engine. */
export async function holdingsOf(
  processes: readonly SupervisedProcess[],
  move: FolderMove | undefined,
): Promise<readonly Holdings[]> {
  const listings = new Map<string, ReturnType<DockerEngine['list']>>();
  const describe = async ({ spec, isDown, containers: { engine, started } }: SupervisedProcess): Promise<Holdings> => {
    if (engine !== null && !listings.has(engine.socket)) listings.set(engine.socket, engine.list());
    const listing = await listings.get(engine?.socket ?? '');
    const containers = started.among(listing?.ok ? listing.value : []);
    const cwd = movedPath(spec.cwd, move);
    return {
      name: spec.name,
      entry: spec.entry,
      cwd: realPath(cwd),
      commandDigest: commandDigestOf(spec),
      stopDigest: isDown ? null : stopDigestOf({ ...spec, cwd }),
      containers: listing?.ok ? containers.map(({ id }) => id) : started.ids,
      published: containers.flatMap(({ ports }) => ports),
    };
  };
  return Promise.all(processes.map(describe));
}

export function commandDigestOf({ command }: Pick<ProcessSpec, 'command'>): string {
  return digestOf([command]);
}

/** Equal digests mean that two stop commands end the same server. Null if the process has no such command. */
export function stopDigestOf({ stop, cwd, env }: ProcessSpec): string | null {
  if (stop === undefined) return null;
  const command = expanded(stop, env);
  // Only a shell can expand forms such as ${PORT:+-p$PORT}, so the value stands in for the result.
  const values = [...command.matchAll(/\$\{#?(\w+)/g)].map(([, name = '']) => env[name] ?? '');
  return digestOf([realPath(cwd), command, ...values]);
}

function digestOf(texts: readonly string[]): string {
  return createHash('sha256').update(JSON.stringify(texts)).digest('hex');
}
