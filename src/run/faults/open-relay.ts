/** Opens the relay and the tap of a run, chooses how connections get into them, and tells the user which way that is. */

import { qualifier } from '../../base/notices/qualifier.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { Feature } from '../../base/system/platform.ts';
import { Relay } from '../../faults/links/relay.ts';
import type { TapOptions } from '../../faults/proxy/tap/tap.ts';
import type { ProxyThread } from '../../faults/proxy/thread.ts';
import { unrelayedCaller } from '../../supervisor/participant.ts';
import { type CProgram, openCProgram } from '../programs/c-program.ts';
import { programsFolder } from '../programs/programs.ts';
import type { Report } from '../report.ts';
import { droppedPackets, linkFaults, missedWithoutTap } from './features.ts';

export interface OpenRelay {
  /** Null unless the relay is wanted. */
  readonly relay: Relay | null;
  readonly tap: OpenTap | null;
  readonly features: readonly Feature[];
  close(): void;
}

export interface OpenTap {
  /** The launcher of a process, and its arguments before the name. */
  readonly launcher: readonly string[];
  /** The launcher of a command whose connections the relay does not carry, with all its arguments. Null if commands stay off the tap. */
  readonly commandLauncher: readonly string[] | null;
  readonly redirectsSockets: boolean;
  /** The folder of the preloaded library, which a killed run would leave behind. Null if the library has no name. */
  readonly folder: string | null;
}

const tapVariable = 'CLUSTERCTL_TAP';
const tapChoices = ['auto', 'on', 'processes', 'off'];

/** A run that only guards says nothing, because the manual says what a test without the tap does not see. */
export async function openRelay(
  proxy: ProxyThread,
  options: TapOptions,
  report: Report,
): Promise<Result<OpenRelay, string>> {
  const problem = tapChoiceProblem();
  if (problem !== null) return err(problem);
  const choice = tapChoice();
  const { relays, guards } = options;
  const programs = await Promise.all([
    openTapProgram('tap'),
    openTapProgram('tap-retry.so'),
    relays ? openCProgram(programsFolder, 'tap-drop') : err('there is no relay'),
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
  const socket = launcher.ok ? await proxy.ask('openTap', options) : launcher;
  if (launcher.ok && !socket.ok) return fail(`cannot open the tap: ${socket.error}`);
  const words = [...(guards ? ['--guards'] : []), socket.ok ? socket.value : '', library.ok ? library.value.path : ''];
  const tap = launcher.ok
    ? {
        launcher: [launcher.value.path, ...words],
        commandLauncher:
          choice === 'processes' ? null : [launcher.value.path, '--same-session', ...words, unrelayedCaller],
        redirectsSockets: launcher.value.output === 'borrows',
        folder: library.ok ? library.value.folder : null,
      }
    : null;
  if (!relays) return ok({ relay: null, tap, features: [], close });

  const firewall = dropper.ok ? await proxy.ask('openFirewall', dropper.value.path) : dropper;
  if (!launcher.ok) {
    const text = `links: no tap (${launcher.error}): ${missedWithoutTap}`;
    report(choice === 'off' ? text : qualifier('no-tap', text));
  } else report('links: the tap sends TCP connections between the processes through the relay');
  if (launcher.ok && !library.ok)
    report(qualifier('interrupted-connect', `links: signals can interrupt connect() under the tap: ${library.error}`));
  const relay = new Relay(proxy, tap?.launcher ?? null, firewall.ok ? null : firewall.error);
  return ok({ relay, tap, features: [linkFaults(launcher), droppedPackets(firewall)], close });
}

export function tapChoiceProblem(): string | null {
  const choice = tapChoice();
  return tapChoices.includes(choice) ? null : `${tapVariable} must be auto, on, processes or off, not ${choice}`;
}

export async function openTapProgram(name: 'tap' | 'tap-retry.so'): Promise<Result<CProgram, string>> {
  return tapChoice() === 'off' ? err(`${tapVariable} is off`) : openCProgram(programsFolder, name);
}

function tapChoice(): string {
  return process.env[tapVariable] || 'auto';
}
