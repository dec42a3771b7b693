/**
 * Shows that a server is still up without connecting to it. A connection that is closed at once does harm: MariaDB logs
 * a warning, and MySQL blocks the client's host after `max_connect_errors` of them.
 */
import { statSync } from 'node:fs';
import { within } from '../../base/async/within.ts';
import type { Listener } from '../../base/system/api.ts';
import { system } from '../../base/system/system.ts';
import { tryOr } from '../../base/try-or.ts';
import type { Address } from '../participant.ts';
import { programName } from '../process/servers.ts';
import { localAddressesOf, probe } from '../services/network.ts';

/** A server that begins a handshake by itself gets a connection this often. MySQL's default allows 100, or 16 hours of them. */
const greeterIntervalMs = 10 * 60_000;
/** How long a server on this machine, and one elsewhere, may take to begin its handshake. */
const greetingMs = { local: 100, remote: 1_000 };
/** The caller checks as usual while an examination takes longer than this. */
const examinationWaitMs = 500;
/** These forward through a tunnel or a virtual machine, where no new connection reveals them. */
const tunnels =
  /^(?:ssh|kubectl|docker-proxy|dockerd|com\.docker\..*|vpnkit.*|rootless(?:kit|port)|slirp4netns|pasta.*|gvproxy|limactl|OrbStack.*|qemu-.*|VBox.*)$/;

export type Target = Address | { readonly path: string };

/** `port`: it is enough that the port accepts connections. `server`: the server behind a forwarder must be there too. */
export type Subject = 'port' | 'server';

interface Examination {
  /** The identities of the listening sockets. Empty if the system does not show them. */
  readonly sockets: readonly string[];
  /** Whether the sockets alone show what a connection would. */
  readonly areSocketsEnough: boolean;
  readonly greets: boolean;
}

export class QuietCheck {
  readonly #target: Target;
  readonly #subject: Subject;
  /** Null before the examination, and once its sockets have closed. */
  #examination: Examination | null = null;
  #examining: Promise<void> | null = null;
  #connectedMs = 0;

  /** Create it when the server is known to be up. */
  constructor(target: Target, subject: Subject) {
    this.#target = target;
    this.#subject = subject;
  }

  /** Resolves to false if only a connection can tell, which the caller must then make. Never rejects. */
  async showsUp(): Promise<boolean> {
    const known = this.#examination;
    if (known === null) {
      this.#examining ??= this.#examine().finally(() => {
        this.#examining = null;
      });
      await within(this.#examining, examinationWaitMs);
      return this.#examination !== null;
    }
    if (known.sockets.length > 0) {
      const current = await socketsAt(this.#target, this.#subject === 'port' ? recentListeners : freshListeners);
      if (!known.sockets.every((socket) => current.includes(socket))) {
        this.#examination = null;
        return false;
      }
    }
    if (known.areSocketsEnough) return true;
    if (known.greets && performance.now() - this.#connectedMs < greeterIntervalMs) return true;
    this.#connectedMs = performance.now();
    return false;
  }

  async #examine(): Promise<void> {
    const target = this.#target;
    const sockets = await socketsAt(target, freshListeners);
    if (sockets.length > 0 && this.#subject === 'port') {
      this.#examination = { sockets, areSocketsEnough: true, greets: false };
      return;
    }
    const isLocal = 'path' in target || (await localAddressesOf(target)).length > 0;
    const forwards = 'port' in target && sockets.length > 0 ? forwarderTest(target.port) : () => true;
    let areSocketsEnough = false;
    const { error, hasGreeted } = await probe(target, greetingMs[isLocal ? 'local' : 'remote'], () => {
      areSocketsEnough = !forwards();
    });
    this.#connectedMs = performance.now();
    if (error === null) this.#examination = { sockets, areSocketsEnough, greets: hasGreeted };
  }
}

/** Returns a function to call during a connection to the port. It tells whether the port's holder may be a forwarder. */
function forwarderTest(port: number): () => boolean {
  const { pid = null, command = '' } = system.portHolder(port) ?? {};
  const isFile = (path: string) => tryOr(() => statSync(path).isFile(), false);
  if (pid === null || tunnels.test(programName(command.replaceAll('\0', ' '), isFile))) return () => true;
  const outgoing = () =>
    system
      .connections([pid, ...system.processes().children(pid)])
      .flatMap(({ localPort }) => (localPort === port ? [] : localPort));
  const before = outgoing();
  return () => outgoing().some((localPort) => !before.includes(localPort));
}

async function socketsAt(target: Target, list: () => Promise<readonly Listener[]>): Promise<readonly string[]> {
  // A server that crashes leaves its file behind, so only the absence of the file proves something.
  if ('path' in target) return tryOr(() => [String(statSync(target.path, { bigint: true }).ino)], []);
  const hosts = (await localAddressesOf(target)).flatMap(({ host }) => (host === '127.0.0.1' ? [host, '::1'] : host));
  if (hosts.length === 0) return [];
  const accepts = ({ host, port }: Listener) => port === target.port && (host === '*' || hosts.includes(host));
  return (await list()).filter(accepts).map(({ id }) => id);
}

/** A listing is reused for this many times as long as it took, within these limits. On macOS it runs `lsof`. */
const reuse = { factor: 40, minMs: 900, maxMs: 5_000 };

/** All checks share the last listing. */
let listing: { readonly listeners: Promise<readonly Listener[]>; validUntilMs: number | null } | null = null;

function freshListeners(): Promise<readonly Listener[]> {
  if (listing !== null && listing.validUntilMs === null) return listing.listeners;
  const begunMs = performance.now();
  const next: NonNullable<typeof listing> = {
    validUntilMs: null,
    listeners: system.listeners().then((table) => {
      const reuseMs = Math.max(reuse.minMs, reuse.factor * (performance.now() - begunMs));
      next.validUntilMs = begunMs + Math.min(reuse.maxMs, reuseMs);
      return table?.all ?? [];
    }),
  };
  listing = next;
  return next.listeners;
}

function recentListeners(): Promise<readonly Listener[]> {
  return listing !== null && performance.now() < (listing.validUntilMs ?? 0) ? listing.listeners : freshListeners();
}
