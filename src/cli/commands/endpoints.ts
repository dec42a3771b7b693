/** `clusterctl endpoints` prints where clients reach the etcds of a run, for scripts. */
import { shellWord } from '../../base/shell-word.ts';
import { madeCertificatesEnv } from '../../run/certificates.ts';
import { endpointsValue, endpointsVariable } from '../../supervisor/etcd/endpoint.ts';
import { defineCommand } from '../command.ts';
import { failed } from '../complain.ts';
import { findSupervisorToShow } from '../control-target.ts';
import { switchFlag } from '../flags.ts';
import { printResult, wantsJson } from '../output.ts';
import { outputFlags, targetFlags } from '../shared-flags.ts';

export const command = defineCommand({
  summary: 'Print the client URLs of the etcd members',
  example: 'eval "$(clusterctl endpoints --shell)"',
  flags: { ...targetFlags, shell: switchFlag('Print a line for the shell to evaluate'), ...outputFlags },
  ignores: (_, flags) => (wantsJson(flags) ? { form: 'endpoints --json', flags: ['shell'] } : null),
  async run({ flags }) {
    const target = await findSupervisorToShow(flags);
    if (!target.ok) return failed(target.error);
    const { pid, processes } = target.value.status;
    const etcds = processes.flatMap(({ name, clientUrl }) => (clientUrl === null ? [] : [{ name, clientUrl }]));
    if (etcds.length === 0)
      return failed(`the run (process ${pid}) has no etcd member: start a cluster with clusterctl start --members 3`);
    const urls = etcds.map(({ clientUrl }) => clientUrl);
    const variables = Object.entries({ [endpointsVariable]: endpointsValue(urls), ...madeCertificatesEnv(processes) });
    const exports = variables.map(([name, value]) => `${name}=${shellWord(value)}`);
    return printResult(flags, etcds, flags.shell ? [`export ${exports.join(' ')}`] : urls);
  },
});
