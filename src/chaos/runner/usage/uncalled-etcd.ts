/** Explains a probe that has never succeeded by the processes that have not reached etcd, which no longer limit mends. */
import { listed } from '../../../base/text/english.ts';
import type { Run } from '../../../run/run.ts';
import { isEtcd } from '../../../supervisor/participant.ts';
import type { CheckReport } from '../../result/result.ts';

type TappedRun = Pick<Run, 'participants' | 'calledPorts'> & {
  readonly supervisor: Pick<Run['supervisor'], 'processes'>;
};

/** Adds to each failed probe which running processes have never tried to connect to a member, if the tap knows that. */
export async function withUncalledEtcd(
  probes: readonly CheckReport[],
  run: TappedRun,
): Promise<readonly CheckReport[]> {
  const names = await nonCallersIn(run);
  if (names.length === 0) return probes;
  const [verb, whose] = names.length === 1 ? ['has', 'its'] : ['have', 'their'];
  const clause = `${listed(names, 'and')} ${verb} not called etcd: if the probe needs that, check ${whose} endpoints`;
  return probes.map((probe) =>
    probe.outcome === 'failed' ? { ...probe, detail: `${probe.detail}; ${clause}` } : probe,
  );
}

async function nonCallersIn(run: TappedRun): Promise<readonly string[]> {
  const members = run.participants.filter(isEtcd);
  // The tap sees only TCP connections on this machine.
  const isSeen = members.every(({ name }) =>
    run.supervisor.processes.some(({ spec }) => spec.name === name && spec.endpoint?.url.startsWith('http')),
  );
  if (members.length === 0 || !isSeen) return [];
  const ports = members.flatMap(({ addresses }) => addresses.map(({ port }) => port));
  const running = run.supervisor.processes.filter(({ spec, isDown }) => spec.endpoint === null && !isDown);
  const called = await Promise.all(running.map((process) => run.calledPorts(process)));
  return running.flatMap(({ spec }, at) =>
    called[at]?.some((port) => ports.includes(port)) === false ? spec.name : [],
  );
}
