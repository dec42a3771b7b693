/** Finds the processes that a probe `ready: NAME` can refer to. */
import type { Complaint } from '../../../base/files/checked-yaml.ts';
import type { RunPlan } from '../../../run/project/plan.ts';
import { processSettings } from '../../../run/project/process-settings.ts';
import { runsEtcdMember } from '../../../supervisor/etcd/endpoint.ts';
import type { Spec } from '../../../supervisor/plan.ts';
import { isEventCheck } from '../../../supervisor/ready/check.ts';
import type { Scenario } from '../../scenario/scenario.ts';

/** Returns the processes whose ready check is by port, URL or command. `defaults.ready` does not apply to an etcd. */
export function polledProcesses({ app }: Scenario, { planned, config, options }: RunPlan): readonly Spec[] {
  return planned.specs.filter((spec) => {
    if (spec === planned.application) return app?.ready != null && !isEventCheck(app.ready);
    const { own, all } = processSettings(spec, config, options);
    const { ready } = runsEtcdMember(spec.command) || all.etcd.endpoint !== null ? own : all;
    return ready !== null && !isEventCheck(ready);
  });
}

export function* readyProbeComplaints(scenario: Scenario, plan: RunPlan): Generator<Complaint> {
  const names = polledProcesses(scenario, plan).map(({ name }) => name);
  const hint = names.length === 0 ? 'set ready in clusterctl.yaml' : `there are ${names.join(', ')}`;
  for (const probe of scenario.probes) {
    if (probe.type !== 'polled' || probe.check.type !== 'ready' || names.includes(probe.check.process)) continue;
    const message = `${probe.check.process} is not a single process with a ready check by port, http or exec`;
    yield { path: ['probes', probe.name, 'ready'], target: 'value', message, hint };
  }
}
