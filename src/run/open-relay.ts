/** Opens the relay of a run, chooses how connections get into it, and tells the user which way that is. */

import { qualifier } from '../base/qualifier.ts';
import { err, ok, type Result } from '../base/result.ts';
import type { Feature } from '../base/system/platform.ts';
import { Relay } from '../faults/links/relay.ts';
import type { ProxyThread } from '../faults/proxy/thread.ts';
import { type CProgram, openCProgram } from './c-program.ts';
import { droppedPackets, linkFaults, missedWithoutTap } from './features.ts';
import { programsFolder } from './programs.ts';
import type { Report } from './report.ts';

export interface OpenRelay {
  readonly relay: Relay;
  readonly features: readonly Feature[];
  close(): void;
}

const tapVariable = 'CLUSTERCTL_TAP';

export async function openRelay(proxy: ProxyThread, report: Report): Promise<Result<OpenRelay, string>> {
  const problem = tapChoiceProblem();
  if (problem !== null) return err(problem);
  const choice = tapChoice();
  const programs = await Promise.all([
    openTapProgram('tap'),
    openTapProgram('tap-retry.so'),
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
  const features = [linkFaults(launcher), droppedPackets(firewall)];
  if (!launcher.ok) {
    const text = `links: no tap (${launcher.error}): ${missedWithoutTap}`;
    report(choice === 'off' ? text : qualifier('no-tap', text));
    return ok({ relay: new Relay(proxy, null, whyNoDrop), features, close });
  }
  const socket = await proxy.ask('openTap');
  if (!socket.ok) return fail(`cannot open the tap: ${socket.error}`);
  report('links: the tap sends TCP connections between the processes through the relay');
  if (!library.ok)
    report(qualifier('interrupted-connect', `links: signals can interrupt connect() under the tap: ${library.error}`));
  const tap = [launcher.value.path, socket.value, library.ok ? library.value.path : ''];
  return ok({ relay: new Relay(proxy, tap, whyNoDrop), features, close });
}

export function tapChoiceProblem(): string | null {
  const choice = tapChoice();
  return ['auto', 'on', 'off'].includes(choice) ? null : `${tapVariable} must be auto, on or off, not ${choice}`;
}

export async function openTapProgram(name: 'tap' | 'tap-retry.so'): Promise<Result<CProgram, string>> {
  return tapChoice() === 'off' ? err(`${tapVariable} is off`) : openCProgram(programsFolder, name);
}

function tapChoice(): string {
  return process.env[tapVariable] || 'auto';
}
