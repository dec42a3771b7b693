/**
 * Without the tap, the kernel denies the programs of a test the ports and sockets of outside stores. It cannot redirect a call, so a client
 * that follows neither the variables nor a preloaded file fails, and development's data stays.
 */
import { listed } from '../../../../base/english.ts';
import { type Qualifier, qualifier } from '../../../../base/qualifier.ts';
import { err, ok, type Result } from '../../../../base/result.ts';
import { system } from '../../../../base/system/system.ts';
import type { Target } from '../../../../supervisor/ports/quiet-check.ts';
import { describeServer, type OutsideServer } from '../../servers/named-servers.ts';
import { deniedCall, type RefusedServer, remedyOfMiss } from '../../servers/refusals.ts';
import type { StandIns } from '../../servers/stand-ins.ts';
import type { DeniedStore } from './denied-stores.ts';
import { openLandlock } from './landlock.ts';
import type { Mechanism } from './mechanism.ts';
import { openSeatbelt } from './seatbelt.ts';

/** A `command` is that of `clusterctl test`, a step, a check or an action. */
export type SandboxRole = 'process' | 'command';

const variable = 'CLUSTERCTL_SANDBOX';
const choices = ['auto', 'processes', 'off'];

export class Sandbox {
  readonly #standIns: StandIns;
  readonly #choice = process.env[variable] || 'auto';
  #mechanism: Result<Mechanism, string> | null = null;
  #denied: readonly DeniedStore[] = [];
  #hasSeenError = false;

  constructor(standIns: StandIns) {
    this.#standIns = standIns;
  }

  /** Why the variable is invalid, or null. */
  get choiceProblem(): string | null {
    return choices.includes(this.#choice) ? null : `${variable} must be ${listed(choices, 'or')}, not ${this.#choice}`;
  }

  /**
   * Applies to the programs that start later. `required` are servers that a client is likely to reach by an address in its own
   * files. Resolves to those of them that the sandbox cannot protect either.
   */
  async deny(stores: readonly DeniedStore[], required: readonly OutsideServer[]): Promise<readonly RefusedServer[]> {
    if (this.#choice === 'off' || stores.length + required.length === 0) return [];
    this.#mechanism ??= await (system.name === 'macOS' ? openSeatbelt(this.#standIns) : openLandlock());
    const mechanism = this.#mechanism;
    this.#denied = stores.filter(
      ({ target }) => mechanism.ok && (mechanism.value.deniesSockets || !('path' in target)),
    );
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
  wrapperFor(role: SandboxRole): readonly string[] | undefined {
    const isExempt = role === 'command' && this.#choice === 'processes';
    if (isExempt || this.#denied.length === 0 || !this.#mechanism?.ok) return undefined;
    const targets = this.#denied.map(({ target }) => target);
    return this.#mechanism.value.wrapperFor({
      ports: targets.flatMap((target) => ('path' in target ? [] : target.port)),
      sockets: targets.flatMap((target) => ('path' in target ? target.path : [])),
    });
  }

  /** Returns a blocker for each store that this output of a process names in the same line as the sandbox's error. */
  deniedCallsIn(name: string, output: Buffer): readonly Qualifier[] {
    if (this.#denied.length === 0 || !this.#mechanism?.ok) return [];
    const lines = output.toString().match(new RegExp(`^.*${this.#mechanism.value.error}.*$`, 'gim')) ?? [];
    this.#hasSeenError ||= lines.length > 0;
    const isIn = (line: string, target: Target): boolean =>
      'path' in target
        ? line.includes(target.path.slice(target.path.lastIndexOf('/')))
        : new RegExp(String.raw`(?:[a-z\d\]]:|port )${target.port}\b`).test(line);
    return this.#denied
      .filter(({ target }) => lines.some((line) => isIn(line, target)))
      .map(({ server, kind }) => deniedCall(name, server, remedyOfMiss(server, kind)));
  }

  /** Returns what may explain a failure. Many clients do not name the denied address, and the output of commands is not read. */
  failureHints(hasRunCommands: boolean): readonly Qualifier[] {
    const mayApply = this.#hasSeenError || (hasRunCommands && this.wrapperFor('command') !== undefined);
    if (!mayApply || !this.#mechanism?.ok) return [];
    const servers = new Set(this.#denied.map(({ server }) => describeServer(server)));
    const anywhere = { address: { host: '', port: 0 }, socket: null };
    const names = new Set(
      this.#denied.flatMap(({ kind }) => Object.keys(kind?.defaults?.variablesFor(anywhere, {}) ?? {})),
    );
    const lines = [
      `without the tap, a sandbox denies connections to ${listed([...servers], 'and')}`,
      `If a client says "${this.#mechanism.value.error}", let it take both host and port from variables.`,
      ...(names.size === 0 ? [] : [`For a server that the test starts itself, unset ${listed([...names], 'and')}.`]),
      `sudo and a browser's own sandbox need ${variable}=processes, or off within a process.`,
    ];
    return [qualifier('sandbox', lines.join('\n  '))];
  }

  close(): void {
    if (this.#mechanism?.ok) this.#mechanism.value.close();
  }

  #protectionOf({ address, sockets }: OutsideServer, { deniesSockets }: Mechanism): Result<void, string> {
    if (sockets.length > 0) return deniesSockets ? ok(undefined) : err('Linux cannot deny a unix socket');
    return this.#denied.some(({ target }) => 'port' in target && target.port === address?.port)
      ? ok(undefined)
      : err('the test may use the same port of another machine');
  }
}
