/** Runs the commands of a declared cluster, each in the folder and environment of the member that it is about. */
import { err } from '../../base/result.ts';
import { messageOf } from '../../base/thrown.ts';
import { processVariable } from '../../supervisor/config/clusters.ts';
import { addressVariables } from '../../supervisor/process/address-variables.ts';
import type { ProcessSpec } from '../../supervisor/process/spec.ts';
import { FaultShell } from '../remote/shell.ts';
import type { ChangeTools } from './member-changes.ts';

/** `ofRun` are further variables for each command. */
export function memberCommands(
  specs: () => readonly ProcessSpec[],
  ofRun: Readonly<Record<string, string>>,
): Pick<ChangeTools, 'clusterOf' | 'run'> {
  function memberCalled(name: string) {
    const spec = specs().find((one) => one.name === name);
    const commands = spec?.membership?.commands;
    if (spec?.membership === undefined || commands === undefined)
      throw new Error(`${name} is no longer a member of a cluster with commands: see clusters in clusterctl.yaml`);
    return { spec, commands, cluster: spec.membership.cluster };
  }
  return {
    clusterOf(member) {
      const { cluster, commands } = memberCalled(member);
      const members = specs().filter(({ membership }) => membership?.cluster === cluster);
      const successors = members.filter(({ membership }) => commands.moveLeader && membership?.kind === undefined);
      return {
        members: members.map(({ name }) => name),
        successors: successors.map(({ name }) => name),
        timeoutMs: commands.timeoutMs,
      };
    },
    async run({ key, member, node }, signal) {
      try {
        const { spec, commands, cluster } = memberCalled(member);
        const setting = `clusters.${cluster}.${key}`;
        const command = commands[key];
        if (command === undefined) return err(`${setting} is not set`);
        const variables = {
          ...spec.env,
          ...(spec.checkLauncher && spec.readyEnv),
          ...ofRun,
          [processVariable]: member,
          ...addressVariables('MEMBER', spec),
          ...addressVariables('NODE', memberCalled(node).spec),
        };
        const done = await new FaultShell(spec.cwd, variables, commands.timeoutMs, spec.checkLauncher).run(
          command,
          signal,
        );
        return done.ok ? done : err(`the command ${setting}, for ${member} at ${node}, ${done.error}`);
      } catch (error) {
        return err(messageOf(error));
      }
    },
  };
}
