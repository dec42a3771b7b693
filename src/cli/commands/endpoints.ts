/** `clusterctl endpoints` prints where clients reach the etcds of a run, for scripts. */
import { shellWord } from '../../base/shell/shell-word.ts';
import { madeCertificatesEnv } from '../../run/state/certificates.ts';
import { endpointsValue, endpointsVariable } from '../../supervisor/etcd/endpoint.ts';
import { clustersOf, electorateOf } from '../../supervisor/observe/cluster-progress.ts';
import { isEtcd, type Member, type Observation } from '../../supervisor/observe/model.ts';
import { defineCommand } from '../command-line/command.ts';
import { switchFlag } from '../command-line/flags.ts';
import { outputFlags, targetFlags } from '../command-line/shared-flags.ts';
import { askTarget, findSupervisor, findSupervisorToShow } from '../control/control-target.ts';
import { failed } from '../output/complain.ts';
import { printResult, wantsJson } from '../output/output.ts';

export const command = defineCommand({
  summary: 'Print the client URLs of the etcd members',
  example: 'eval "$(clusterctl endpoints --shell)"',
  flags: { ...targetFlags, shell: switchFlag('Print a line for the shell to evaluate'), ...outputFlags },
  ignores: (_, flags) => (wantsJson(flags) ? { form: 'endpoints --json', flags: ['shell'] } : null),
  async run({ flags }) {
    // Later commands write to the exported endpoints, so those must not be another project's.
    const target = await (flags.shell ? findSupervisor(flags, 'any') : findSupervisorToShow(flags, 'any'));
    if (!target.ok) return failed(target.error);
    const { pid, processes } = target.value.status;
    const isAnyDown = processes.some(({ clientUrl, ready }) => clientUrl !== null && !ready);
    const reply = isAnyDown ? await askTarget(target.value, { command: 'observation' }) : null;
    const removed = reply?.ok === true && reply.observation !== undefined ? unlistedMembers(reply.observation) : [];
    const etcds = processes.flatMap(({ name, clientUrl }) =>
      clientUrl === null || removed.includes(name) ? [] : [{ name, clientUrl }],
    );
    if (etcds.length === 0)
      return failed(`the run (process ${pid}) has no etcd member: start a cluster with clusterctl start --members 3`);
    const urls = etcds.map(({ clientUrl }) => clientUrl);
    const variables = Object.entries({ [endpointsVariable]: endpointsValue(urls), ...madeCertificatesEnv(processes) });
    const exports = variables.map(([name, value]) => `${name}=${shellWord(value)}`);
    return printResult(flags, etcds, flags.shell ? [`export ${exports.join(' ')}`] : urls);
  },
});

/** Returns the etcds that have exited, and that their cluster no longer lists. A member that is only down stays an endpoint. */
export function unlistedMembers({ processes, faults }: Observation): readonly string[] {
  return clustersOf(processes.filter(isEtcd)).flatMap((members) => {
    const { voters } = electorateOf(members, faults);
    // An etcd that has never run may belong to another cluster.
    const isGone = ({ state, exit, member }: Member) =>
      (state === 'stopped' || state === 'waiting') && exit !== null && member.role !== 'learner';
    return members.filter((one) => isGone(one) && !voters.includes(one)).map(({ name }) => name);
  });
}
