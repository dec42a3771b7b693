/** Tells the tests of applications, which are kept from outside servers, from those of etcd alone. Pure. */
import type { Config } from '../../supervisor/config/settings.ts';
import { runsEtcdMember } from '../../supervisor/etcd/endpoint.ts';
import { programOf, type Spec } from '../../supervisor/plan.ts';
import type { RunOptions } from '../options.ts';
import type { Planned } from './planned-specs.ts';
import { processSettings } from './process-settings.ts';

/** What is known of a run once its Procfile and its settings have been read. */
export interface PlannedRun {
  readonly options: RunOptions;
  readonly planned: Planned;
  readonly config: Config;
}

export function testsApplication({ options, planned, config }: PlannedRun): boolean {
  const isEtcd = (spec: Spec): boolean =>
    programOf(spec.command) === 'etcd' ||
    runsEtcdMember(spec.command) ||
    processSettings(spec, config, options).all.etcd.endpoint !== null;
  return options.isIsolated && planned.specs.some((spec) => spec === planned.application || !isEtcd(spec));
}
