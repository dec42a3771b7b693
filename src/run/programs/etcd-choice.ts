/** Finds the etcd that the options choose, among the programs of this installation or elsewhere. */

import { statSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import { err, ok, type Result } from '../../base/result.ts';
import { recoveryVariable } from '../../etcd/recovery.ts';
import { releaseVariable } from '../../etcd/releases.ts';
import type { Config } from '../../supervisor/config/settings.ts';
import { chooseEtcd, type EtcdChoice } from '../../supervisor/etcd/binary.ts';
import type { RunOptions } from '../options.ts';
import { bundledFolders, installedFolders } from './bundled-folders.ts';

type EtcdOptions = Pick<RunOptions, 'etcd'>;

/** Returns the chosen etcd. `path` is the base PATH. Unless an etcd is `needed`, the bundled etcd may be missing. */
export function etcdFor({ etcd }: EtcdOptions, path: string, needed: boolean): Result<EtcdChoice, string> {
  const bundled = bundledFolders();
  const chosen = bundled.ok ? chooseEtcd(etcd ?? 'bundled', bundled.value, path, process.cwd()) : bundled;
  return chosen.ok || needed
    ? chosen
    : ok({ path, description: '', isBundled: false, isProgram: false, restore: () => null, close() {} });
}

/** Returns the variable that selects the release of the bundled programs. Fails if no member is bundled. */
export function releaseEnvOf({
  etcd,
  memberEtcds,
  etcdVersion,
}: Pick<RunOptions, 'etcd' | 'memberEtcds' | 'etcdVersion'>): Result<Readonly<Record<string, string>>, string> {
  if (etcdVersion === null) return ok({});
  const programs = memberEtcds.length > 0 ? memberEtcds : [etcd ?? 'bundled'];
  if (programs.includes('bundled')) return ok({ [releaseVariable]: etcdVersion });
  return err(
    `cannot run ${programs[0]} as version ${etcdVersion}, which works only for the bundled etcd: choose either the program or the version`,
  );
}

/** Returns the variable that selects the recovery of bundled members, if the options or `clusterctl.yaml` set a recovery. */
export function recoveryEnvOf(options: Pick<RunOptions, 'recovery'>, config: Config): Readonly<Record<string, string>> {
  const recovery = options.recovery ?? config.recovery;
  return recovery === undefined ? {} : { [recoveryVariable]: recovery };
}

/** Returns why the options cannot have their recovery, or null. `etcd` is valid for every etcd. */
export function recoveryProblem({ etcd, memberEtcds, remote, recovery }: RunOptions): string | null {
  const hasBundled =
    remote === null && (memberEtcds.length > 0 ? memberEtcds : [etcd ?? 'bundled']).includes('bundled');
  return recovery === 'fast' && !hasBundled
    ? 'recovery fast works only for the bundled etcd: remove the setting, or use the bundled etcd'
    : null;
}

/** Returns a permanent folder to prepend to PATH for the chosen etcd, or null if PATH needs no change. */
export function etcdFolder({ etcd }: EtcdOptions): Result<string | null, string> {
  // This makes the checks. The folder that `etcdFor` creates for the processes of a run does not outlive that run.
  const chosen = etcdFor({ etcd }, '', true);
  if (!chosen.ok) return chosen;
  chosen.value.close();
  if (etcd === 'system') return ok(null);
  if (etcd === null || etcd === 'bundled') {
    const installed = installedFolders();
    return installed.ok ? ok(installed.value.first) : installed;
  }
  const target = resolve(etcd);
  if (statSync(target).isDirectory()) return ok(target);
  return basename(target) === 'etcd'
    ? ok(dirname(target))
    : err(`--etcd: ${target} must be called etcd to be exported`);
}
