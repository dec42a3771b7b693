/**
 * Without the tap, the kernel denies the programs of a test the outside servers that the policy does not allow. It cannot redirect a call, so a client
 * that follows neither the variables nor a preloaded file fails, and development's data stays.
 */

import { type Qualifier, qualifier } from '../../../../base/notices/qualifier.ts';
import { err, ok, type Result } from '../../../../base/result.ts';
import { system } from '../../../../base/system/system.ts';
import { listed } from '../../../../base/text/english.ts';
import type { Target } from '../../../../supervisor/ports/quiet-check.ts';
import type { CallerRole } from '../../policy/policy.ts';
import { describeServer, type OutsideServer } from '../../servers/named-servers.ts';
import {
  closedCall,
  deniedCall,
  deniedPrivateCall,
  type RefusedServer,
  refusedCall,
  remedyOfMiss,
  unreportedCalls,
} from '../../servers/refusals.ts';
import type { TestSockets } from '../../servers/test-sockets.ts';
import type { DeniedServer } from './denied-servers.ts';
import { openLandlock } from './landlock.ts';
import type { Denial, DenialLog, Denied, Mechanism } from './mechanism.ts';
import { openSeatbelt } from './seatbelt.ts';

const variable = 'CLUSTERCTL_SANDBOX';
const choices = ['auto', 'processes', 'off'];

/** Returns why the variable is invalid, or null. */
export function sandboxChoiceProblem(): string | null {
  const choice = process.env[variable] || 'auto';
  return choices.includes(choice) ? null : `${variable} must be ${listed(choices, 'or')}, not ${choice}`;
}

export class Sandbox {
  readonly #testSockets: TestSockets;
  readonly #choice = process.env[variable];
  #opening: Promise<Result<Mechanism, string>> | null = null;
  #mechanism: Result<Mechanism, string> | null = null;
  #denied: readonly DeniedServer[] = [];
  /** Null unless a server is denied. */
  #log: DenialLog | null = null;
  /** The descriptions of the servers to which a denied call has been reported. */
  readonly #called = new Set<string>();
  /** The output of a process has already refused the test for these. */
  readonly #inOutput = new Set<DeniedServer>();
  #hasSeenError = false;

  constructor(testSockets: TestSockets) {
    this.#testSockets = testSockets;
  }

  /**
   * Applies to the programs that start later. `required` are servers that a client is likely to reach by an address in its own
   * files. Resolves to those of them that the sandbox cannot protect either.
   */
  async deny(servers: readonly DeniedServer[], required: readonly OutsideServer[]): Promise<readonly RefusedServer[]> {
    if (this.#choice === 'off' || servers.length + required.length === 0) return [];
    const mechanism = await this.#open();
    this.#denied = servers.filter(
      ({ target }) => mechanism.ok && (mechanism.value.deniesSockets || !('path' in target)),
    );
    if (mechanism.ok && this.#denied.length > 0) this.#log ??= await mechanism.value.openLog();
    return required.flatMap((server) => {
      const protection = mechanism.ok ? this.#protectionOf(server, mechanism.value) : mechanism;
      const reason = `without the tap, a client that reads this address from a file would reach it, and there is no sandbox for it`;
      return protection.ok
        ? []
        : {
            server,
            reason: `${reason} (${protection.error}): if every client takes the variables, set ${variable}=off`,
          };
    });
  }

  /** Returns the program that executes a command in the sandbox, or undefined if it needs none. */
  wrapperFor(role: CallerRole): readonly string[] | undefined {
    const isExempt = role === 'command' && this.#choice === 'processes';
    return isExempt ? undefined : this.#log?.wrapperFor(targetsOf(this.#denied), role);
  }

  /** Resolves to such a program that denies these servers, whatever `deny` was given. Undefined if there is no sandbox. */
  async wrapperDenying(servers: readonly DeniedServer[]): Promise<readonly string[] | undefined> {
    const mechanism = this.#choice === 'off' || servers.length === 0 ? null : await this.#open();
    return mechanism?.ok ? mechanism.value.wrapperFor(targetsOf(servers)) : undefined;
  }

  /** Whether the programs in this role can reach the server neither at its port nor at a socket. */
  encloses({ address }: OutsideServer, role: CallerRole): boolean {
    const deniesSockets = this.#mechanism?.ok === true && this.#mechanism.value.deniesSockets;
    return deniesSockets && this.#deniesPort(address?.port) && this.wrapperFor(role) !== undefined;
  }

  /** Returns a blocker for each server that this output of a process names in the same line as the sandbox's error. */
  deniedCallsIn(name: string, output: Buffer): readonly Qualifier[] {
    const lines = this.#errorsIn(output.toString());
    this.#hasSeenError ||= lines.length > 0;
    const named = this.#namedIn(lines);
    if (named.length === 0 || !this.#log?.mayHaveDenied()) return [];
    for (const denied of named) this.#inOutput.add(denied);
    return named.map(({ server, kind }) => deniedCall(name, server, remedyOfMiss(server, kind)));
  }

  /** Resolves to a blocker or a hint for each logged call, as the rule has it for that role and server. */
  async deniedCalls(): Promise<readonly Qualifier[]> {
    const keyOf = (target: Denial['target']): string | number => ('path' in target ? target.path : target.port);
    const calls = ((await this.#log?.calls()) ?? []).map(async ({ program, role, target }) => {
      const denied = this.#denied.find((one) => keyOf(one.target) === keyOf(target));
      if (denied === undefined || this.#inOutput.has(denied)) return [];
      const { server, kind } = denied;
      this.#called.add(describeServer(server));
      if (kind !== undefined)
        return (role === 'process' ? deniedCall : deniedPrivateCall)(program, server, remedyOfMiss(server, kind));
      const { decision, ownership } = await denied.judge(role);
      return decision === 'refused' ? refusedCall(program, server, ownership === 'start') : closedCall(program, server);
    });
    return (await Promise.all(calls)).flat();
  }

  /** Resolves to a hint that names all other denied servers, if the log may lack calls. Call `deniedCalls` first. */
  async unreportedCalls(): Promise<readonly Qualifier[]> {
    const unreported = (await this.#log?.unreported()) ?? null;
    const others = new Map(this.#denied.map((one) => [describeServer(one.server), one]));
    for (const description of this.#called) others.delete(description);
    return unreported === null || others.size === 0 || this.#inOutput.size > 0
      ? []
      : [unreportedCalls(unreported, [...others.values()])];
  }

  /**
   * Returns a hint if there is a sign that the sandbox has caused a failure: its error, or a denied address in a failed command.
   * `failure` is what is known of the failed commands. The output of the command of `test` goes to the terminal unread.
   */
  failureHints(failure: string): readonly Qualifier[] {
    const text = this.wrapperFor('command') === undefined ? '' : failure;
    const named = this.#namedIn([text]);
    const hasError = (this.#hasSeenError || this.#errorsIn(text).length > 0) && this.#log?.mayHaveDenied() === true;
    if (!this.#mechanism?.ok || !(hasError || named.length > 0)) return [];
    const stores = (named.length > 0 ? named : this.#denied).filter(({ kind }) => kind !== undefined);
    const servers = new Set((named.length > 0 ? named : stores).map(({ server }) => describeServer(server)));
    const all = [...servers, ...(named.length > 0 ? [] : ['the other servers outside the test'])];
    const anywhere = { address: { host: '', port: 0 }, socket: null };
    const names = new Set(stores.flatMap(({ kind }) => Object.keys(kind?.defaults?.variablesFor(anywhere, {}) ?? {})));
    const lines = [
      `without the tap, a sandbox denies connections to ${listed(all, 'and')}`,
      `If a client says "${this.#mechanism.value.error}", let it take both host and port from variables.`,
      ...(names.size === 0 ? [] : [`For a server that the test starts itself, unset ${listed([...names], 'and')}.`]),
      `sudo and a browser's own sandbox need ${variable}=processes, or off within a process.`,
    ];
    return [qualifier('sandbox', lines.join('\n  '))];
  }

  async close(): Promise<void> {
    const mechanism = await this.#opening?.catch(() => null);
    this.#log?.close();
    if (mechanism?.ok) mechanism.value.close();
  }

  async #open(): Promise<Result<Mechanism, string>> {
    this.#opening ??= (system.name === 'macOS' ? openSeatbelt : openLandlock)(this.#testSockets);
    this.#mechanism = await this.#opening;
    return this.#mechanism;
  }

  #protectionOf({ address, sockets }: OutsideServer, { deniesSockets }: Mechanism): Result<void, string> {
    if (sockets.length > 0) return deniesSockets ? ok(undefined) : err('Linux cannot deny a unix socket');
    return this.#deniesPort(address?.port) ? ok(undefined) : err('the test may use the same port of another machine');
  }

  #deniesPort(port: number | undefined): boolean {
    return this.#denied.some(({ target }) => 'port' in target && target.port === port);
  }

  #errorsIn(text: string): readonly string[] {
    if (this.#denied.length === 0 || !this.#mechanism?.ok) return [];
    const { error, code } = this.#mechanism.value;
    return text.match(new RegExp(`^.*(?:${error}|connect ${code}).*$`, 'gim')) ?? [];
  }

  #namedIn(lines: readonly string[]): readonly DeniedServer[] {
    const isIn = (line: string, target: Target): boolean =>
      'path' in target
        ? line.includes(target.path.slice(target.path.lastIndexOf('/')))
        : new RegExp(String.raw`(?:[a-z\d\]]:|port[ =]|-p ?)${target.port}\b`, 'i').test(line);
    return this.#denied.filter(({ target }) => lines.some((line) => isIn(line, target)));
  }
}

function targetsOf(servers: readonly DeniedServer[]): Denied {
  return {
    ports: servers.flatMap(({ target }) => ('path' in target ? [] : target.port)),
    sockets: servers.flatMap(({ target }) => ('path' in target ? target.path : [])),
  };
}
