/** Sends each launcher the cuts of its process, and keeps its reports. `tap-cuts.c` is the other side. */
import type { Socket } from 'node:net';
import { within } from '../../../base/async/within.ts';
import type { Link } from '../../model/link-backend.ts';

type Protocol = 'tcp' | 'udp';

/** What the launcher of a running process has reported. */
export interface LauncherFacts {
  readonly name: string;
  /** All parts of the process are descendants of this one. */
  readonly pid: number;
  /** Whether the present cuts apply to all its sockets of each protocol. */
  readonly isComplete: Readonly<Record<Protocol, boolean>>;
  /** Whether it gets sockets without `pidfd_getfd`, which also works for hidden processes: see `tap-sockets.c`. */
  readonly sharesSockets: boolean;
  /** The unix sockets to which it has connected: real paths, and abstract names after an `@`. */
  readonly unixPaths: readonly string[];
}

interface Launcher extends Pick<LauncherFacts, 'name' | 'pid'> {
  readonly socket: Socket;
  readonly unixPaths: Set<string>;
  /** One function for each order that it has not answered. */
  readonly waiting: (() => void)[];
  /** The inodes of its latest listening sockets, if it shares sockets. */
  readonly listeners: number[];
  sharesSockets: boolean;
  hasCuts: boolean;
  /** Null if its answer is overdue. */
  missed: Readonly<Record<Protocol, number>> | null;
  dropped: number;
}

/**
 * Marks are TTLs that no system has as its default. The datagrams of further processes are not cut, and faults say so.
 */
const firstMark = 129;
const marksMax = 126;
/** The size of `Cuts` in tap-cuts.h. */
const orderBytes = 128;
/** A launcher that takes longer counts as incomplete until it answers. */
const answerMs = 5_000;
/** Further unix sockets of one process are not remembered. */
const unixPathsMax = 1_024;
const listenersMax = 4_096;

/** Whether the present cuts apply to all sockets of the process that has these launchers. */
export function isComplete(launchers: readonly LauncherFacts[], protocol: Protocol): boolean {
  return launchers.length > 0 && launchers.every((launcher) => launcher.isComplete[protocol]);
}

export class Launchers {
  readonly #all = new Set<Launcher>();
  #cuts: readonly Link[] = [];
  /** A process keeps its mark until nothing is cut, because launchers do not all obey at the same moment. */
  readonly #marks = new Map<string, number>();
  readonly #onMissed: (name: string) => void;

  /** `onMissed` is called when a launcher first has to let a connection of its process bypass the relay. */
  constructor(onMissed: (name: string) => void) {
    this.#onMissed = onMissed;
  }

  /** Returns the process whose launcher has reported this listening socket, or null. */
  ownerOfListener(inode: number): string | null {
    return [...this.#all].find(({ listeners }) => listeners.includes(inode))?.name ?? null;
  }

  get facts(): readonly LauncherFacts[] {
    return [...this.#all].map(({ name, pid, hasCuts, missed, sharesSockets, unixPaths }) => ({
      name,
      pid,
      isComplete: { tcp: hasCuts && missed?.tcp === 0, udp: hasCuts && missed?.udp === 0 },
      sharesSockets,
      unixPaths: [...unixPaths],
    }));
  }

  /** Takes on a launcher until its socket closes. Returns the function that reads its further lines. */
  add(name: string, pid: number, socket: Socket): (line: string) => void {
    const launcher: Launcher = {
      name,
      pid,
      socket,
      unixPaths: new Set(),
      waiting: [],
      hasCuts: false,
      listeners: [],
      sharesSockets: false,
      missed: { tcp: 0, udp: 0 },
      dropped: 0,
    };
    this.#all.add(launcher);
    socket.once('close', () => {
      this.#all.delete(launcher);
      for (const resolve of launcher.waiting) resolve();
    });
    void this.#order(launcher);
    return (line) => {
      if (line === 'shares') launcher.sharesSockets = true;
      if (line === 'missed') this.#onMissed(name);
      const [, path, inode, tcp, udp, dropped] =
        /^(?:unix (.*)|listener (\d+)|swept (\d+) (\d+) (\d+))$/s.exec(line) ?? [];
      if (inode !== undefined && launcher.listeners.push(Number(inode)) > listenersMax) launcher.listeners.shift();
      if (path !== undefined && launcher.unixPaths.size < unixPathsMax) launcher.unixPaths.add(path);
      if (dropped === undefined) return;
      launcher.missed = { tcp: Number(tcp), udp: Number(udp) };
      launcher.dropped = Number(dropped);
      launcher.waiting.shift()?.();
    };
  }

  /** Resolves when no datagram crosses these links, and all others are whole. */
  async setCuts(cuts: readonly Link[]): Promise<void> {
    this.#cuts = cuts;
    if (cuts.length === 0) this.#marks.clear();
    for (const name of cuts.flatMap(({ from, to }) => [from, to]))
      if (!this.#marks.has(name) && this.#marks.size < marksMax) this.#marks.set(name, firstMark + this.#marks.size);
    const concerned = [...this.#all].filter(({ name, hasCuts }) => hasCuts || this.#marks.has(name));
    await Promise.all(concerned.map((launcher) => this.#order(launcher)));
  }

  /**
   * Resolves to the cuts whose receivers have dropped datagrams since the last look. The kernel does not say whose they
   * were.
   */
  async hitCuts(): Promise<readonly Link[]> {
    const hit = [...this.#all].map(async (launcher) => {
      const { name, dropped } = launcher;
      const cuts = this.#cuts.filter(({ to }) => to === name);
      if (cuts.length > 0) await this.#order(launcher);
      return launcher.dropped > dropped ? cuts : [];
    });
    return (await Promise.all(hit)).flat();
  }

  async #order(launcher: Launcher): Promise<void> {
    const { name, socket, waiting } = launcher;
    const unheard = this.#cuts.flatMap(({ from, to }) => (to === name ? (this.#marks.get(from) ?? []) : []));
    launcher.hasCuts = this.#marks.has(name);
    const order = Buffer.alloc(orderBytes);
    if (launcher.hasCuts) order.set([this.#marks.get(name) ?? 0, ...unheard]);
    socket.write(order);
    let isAnswered = false;
    await within(
      new Promise<void>((resolve) => waiting.push(resolve)).then(() => (isAnswered = true)),
      answerMs,
    );
    if (!isAnswered) launcher.missed = null;
  }
}
