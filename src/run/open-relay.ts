/** Opens the relay of a run, chooses how connections get into it, and tells the user which way that is. */

import { join } from 'node:path';
import { warning } from '../base/notice.ts';
import { err, ok, type Result } from '../base/result.ts';
import type { ProxyThread } from '../faults/proxy/thread.ts';
import { Relay } from '../faults/relay.ts';
import { programsFolder } from './programs.ts';
import type { Report } from './report.ts';
import { openTapProgram } from './tap-program.ts';

export interface OpenRelay {
  readonly relay: Relay;
  close(): void;
}

const tapVariable = 'CLUSTERCTL_TAP';
const missed =
  'faults hit only connections to the addresses in CLUSTERCTL_ENDPOINTS and CLUSTERCTL_PORT_NAME, and miss those from command lines, files and gossip';

export async function openRelay(proxy: ProxyThread, report: Report): Promise<Result<OpenRelay, string>> {
  const choice = process.env[tapVariable] || 'auto';
  if (!['auto', 'on', 'off'].includes(choice)) return err(`${tapVariable} is auto, on or off, not ${choice}`);
  const program = choice === 'off' ? err(`${tapVariable} is off`) : await openTapProgram(join(programsFolder, 'tap.c'));
  if (!program.ok) {
    if (choice === 'on') return err(`${tapVariable} is on, but the tap cannot be used: ${program.error}`);
    const text = `links: no tap (${program.error}): ${missed}`;
    report(choice === 'off' ? text : warning(text));
    return ok({ relay: new Relay(proxy, null), close: () => {} });
  }
  const socket = await proxy.ask('openTap');
  if (!socket.ok) {
    program.value.close();
    return err(`cannot open the tap: ${socket.error}`);
  }
  const loss = program.value.replacesSockets ? '; without pidfd_getfd, they lose options set before connect()' : '';
  report(`links: the tap sends TCP connections between the processes through the relay${loss}`);
  return ok({ relay: new Relay(proxy, [program.value.path, socket.value]), close: () => program.value.close() });
}
