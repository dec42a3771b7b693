/** Generates the files with which an engine for containers runs an application, or says why it cannot. Pure. */
import { err, ok, type Result } from '../../base/result.ts';
import type { ExportFile, Unit } from './application.ts';
import { compose, composeNames, leftOutOfCompose } from './compose.ts';
import { containersOf } from './containers.ts';
import type { Deployment } from './engine.ts';
import { type ExportEngine, repeated } from './generate.ts';
import { kubernetes, kubernetesNameMax, kubernetesNames, leftOutOfKubernetes } from './kubernetes.ts';

export interface HandOver extends Pick<Deployment, 'app' | 'etcdImage' | 'snapshot' | 'digest'> {
  readonly units: readonly Unit[];
  /** The folder that the image was made of. */
  readonly root: string;
  readonly image: string | null;
}

const engines = {
  compose: { files: compose, names: composeNames, nameMax: 63, leftOut: leftOutOfCompose },
  kubernetes: { files: kubernetes, names: kubernetesNames, nameMax: kubernetesNameMax, leftOut: leftOutOfKubernetes },
};

/** Returns the files and what will differ from a run on this machine, or everything that the engine cannot express. */
export function handOver(
  engine: ExportEngine,
  { units, root, image, ...rest }: HandOver,
): Result<{ readonly files: readonly ExportFile[]; readonly warnings: readonly string[] }, string[]> {
  const containers = containersOf(units, root);
  if (!containers.ok) return containers;
  const deployment = { ...containers.value, ...rest, image: image ?? '' };
  const { clusters, services, warnings, snapshot } = deployment;
  const { files, names, nameMax, leftOut } = engines[engine];
  const errors = new Set<string>();
  if (image === null && services.length > 0)
    errors.add(`name the image that runs ${services.map(({ unit }) => unit.entry).join(', ')} with --image`);
  if (snapshot !== null && clusters.length !== 1)
    errors.add(`--snapshot needs one etcd cluster, and there are ${clusters.length}: try -m all=1,etcd=3`);
  for (const name of [names(deployment), [...clusters, ...services].map((workload) => workload.name)].flatMap(repeated))
    errors.add(`two exported objects would be named ${name}: rename an entry`);
  for (const name of names(deployment).filter(({ length }) => length > nameMax))
    errors.add(`${name} has more than ${nameMax} characters: shorten the entry's name, or --app`);
  for (const { entry, command, env } of units) {
    for (const key of Object.keys(env).filter((variable) => !/^[A-Za-z_][\w.-]*$/.test(variable)))
      errors.add(`${JSON.stringify(key)} is not a valid variable name for ${engine}: rename the variable`);
    if ([command, ...Object.values(env)].some((text) => text.includes('\0')))
      errors.add(`${entry}: a command or variable contains a NUL byte: remove it`);
  }
  if (errors.size > 0) return err([...errors]);
  return ok({ files: files(deployment), warnings: [...warnings, ...leftOut(deployment)] });
}
