/** Opens the relay of a run, chooses how connections get into it, and tells the user which way that is. */

import { warning } from '../base/notice.ts';
import { err, ok, type Result } from '../base/result.ts';
import type { ProxyThread } from '../faults/proxy/thread.ts';
import { Relay } from '../faults/relay.ts';
import { openCProgram } from './c-program.ts';
import { programsFolder } from './programs.ts';
import type { Report } from './report.ts';

export interface OpenRelay {
  readonly relay: Relay;
  close(): void;
}

const tapVariable = 'CLUSTERCTL_TAP';
const missed =
  'faults hit only connections to the addresses in CLUSTERCTL_ENDPOINTS, CLUSTERCTL_PORT_NAME and the variables of services, and miss those from command lines, files and gossip';

export async function openRelay(proxy: ProxyThread, report: Report): Promise<Result<OpenRelay, string>> {
  const choice = process.env[tapVariable] || 'auto';
  if (!['auto', 'on', 'off'].includes(choice)) return err(`${tapVariable} must be auto, on or off, not ${choice}`);
  const off = err(`${tapVariable} is off`);
  const programs = await Promise.all([
    choice === 'off' ? off : openCProgram(programsFolder, 'tap'),
    choice === 'off' ? off : openCProgram(programsFolder, 'tap-retry.so'),
    openCProgram(programsFolder, 'tap-drop'),
  ]);
  const [launcher, library, dropper] = programs;
  const close = () => {
    for (const program of programs) if (program.ok) program.value.close();
  };
  const fail = (why: string) => {
    close();
    return err(why);
  };
  if (!launcher.ok && choice === 'on')
    return fail(`${tapVariable} is on, but the tap cannot be used: ${launcher.error}`);
  const firewall = dropper.ok ? await proxy.ask('openFirewall', dropper.value.path) : dropper;
  const whyNoDrop = firewall.ok ? null : firewall.error;
  if (!launcher.ok) {
    const text = `links: no tap (${launcher.error}): ${missed}`;
    report(choice === 'off' ? text : warning(text));
    return ok({ relay: new Relay(proxy, null, whyNoDrop), close });
  }
  const socket = await proxy.ask('openTap');
  if (!socket.ok) return fail(`cannot open the tap: ${socket.error}`);
  const loss =
    launcher.value.output === 'replaces' ? '; without pidfd_getfd, they lose options set before connect()' : '';
  report(`links: the tap sends TCP connections between the processes through the relay${loss}`);
  if (!library.ok) report(warning(`links: signals can interrupt connect() under the tap: ${library.error}`));
  const tap = [launcher.value.path, socket.value, library.ok ? library.value.path : ''];
  return ok({ relay: new Relay(proxy, tap, whyNoDrop), close });
}
