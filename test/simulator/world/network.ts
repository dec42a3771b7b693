/**
 * The network between the simulated machines. A link goes in one direction, from one machine to another. It delays, loses, repeats and
 * reorders messages, and may be cut. Machines are identified by their numbers.
 */
import { invariant } from '../../../src/base/assert.ts';
import type { Random } from '../../../src/base/ports.ts';
import type { World } from './world.ts';

/** The quality of links in a run while they are up. Times are in milliseconds, probabilities per thousand. */
export interface LinkQuality {
  readonly latencyMinMs: number;
  readonly latencyMaxMs: number;
  readonly lossPerMille: number;
  readonly repeatPerMille: number;
  /** The most by which a repeated message is late. */
  readonly lateMaxMs: number;
  /** Whether messages may overtake each other. Otherwise a link keeps their order, like a connection. */
  readonly reorders: boolean;
  /** Whether messages that a member sends at the same time travel together. */
  readonly packs: boolean;
}

export const calmLinks: LinkQuality = {
  latencyMinMs: 0.2,
  latencyMaxMs: 1,
  lossPerMille: 0,
  repeatPerMille: 0,
  lateMaxMs: 0,
  reorders: false,
  packs: false,
};

/** The limits of a stream of appends. Other messages have a connection of their own, and do not wait for it. */
export interface Bandwidth {
  readonly bytesPerMs: number;
  /** Appends are dropped while this many bytes wait. */
  readonly queueBytesMax: number;
}

interface Link {
  isCut: boolean;
  /** When the last message that was sent over it arrives. */
  busyUntilMs: number;
  /** Since when it has been up at its current speed. */
  upSinceMs: number;
  extraMs: number;
  /** When the last queued append has left the sender. */
  drainedMs: number;
}

export class Network {
  quality: LinkQuality = calmLinks;
  /** Applies to each link. Null means unlimited. */
  bandwidth: Bandwidth | null = null;
  readonly #world: World;
  readonly #random: Random;
  readonly #machines: number;
  readonly #links: Link[] = [];
  #healedMs = 0;

  constructor(world: World, random: Random, machines: number) {
    this.#world = world;
    this.#random = random;
    this.#machines = machines;
    for (let i = 0; i < machines * machines; i++)
      this.#links.push({ isCut: false, busyUntilMs: 0, upSinceMs: 0, extraMs: 0, drainedMs: 0 });
  }

  /**
   * Delivers a message after a while, once, twice, or never. Returns false if it is lost and the sender notices that, which happens in half
   * of the cases. If the link is cut, messages that are under way still arrive.
   */
  send(from: number, to: number, deliver: () => void): boolean {
    const link = this.#link(from, to);
    const { lossPerMille, repeatPerMille, lateMaxMs } = this.quality;
    if (link.isCut || this.#random.below(1000) < lossPerMille) return this.#random.below(2) === 0;
    this.#deliverLater(link, deliver);
    if (this.#random.below(1000) < repeatPerMille)
      this.#world.after(this.#random.below(lateMaxMs), () => this.#deliverLater(link, deliver));
    return true;
  }

  /** Calls `send` when the link has had the time to carry an append. Returns false if its queue is full. */
  queueAppend(from: number, to: number, bytes: number, send: () => void): boolean {
    invariant(this.bandwidth !== null, 'only narrow links queue appends');
    const { bytesPerMs, queueBytesMax } = this.bandwidth;
    const link = this.#link(from, to);
    const { nowMs } = this.#world;
    if ((link.drainedMs - nowMs) * bytesPerMs >= queueBytesMax) return false;
    // Even an empty append takes time, so that it keeps its place in the queue.
    link.drainedMs = Math.max(link.drainedMs, nowMs) + Math.max(1, bytes) / bytesPerMs;
    this.#world.after(link.drainedMs - nowMs, send);
    return true;
  }

  /** Returns the delay that `slow` has set. */
  extraMs(from: number, to: number): number {
    return this.#link(from, to).extraMs;
  }

  cut(from: number, to: number): void {
    this.#link(from, to).isCut = true;
  }

  restore(from: number, to: number): void {
    const link = this.#link(from, to);
    if (link.isCut) link.upSinceMs = this.#world.nowMs;
    link.isCut = false;
  }

  /** Delays all messages on the link by `extraMs` from now on. */
  slow(from: number, to: number, extraMs: number): void {
    const link = this.#link(from, to);
    // The end of a delay that was healed before changes nothing.
    if (link.extraMs === extraMs) return;
    link.extraMs = extraMs;
    // What is sent from now on arrives that much later, and after everything that is still on its way.
    link.upSinceMs = Math.max(this.#world.nowMs + extraMs, link.busyUntilMs);
  }

  /** Makes all links work and fast from now on. */
  heal(): void {
    if (this.quality.lossPerMille > 0) this.#healedMs = this.#world.nowMs;
    this.bandwidth = null;
    this.quality = { ...calmLinks, packs: this.quality.packs };
    for (const link of this.#links) {
      if (link.isCut) link.upSinceMs = this.#world.nowMs;
      link.isCut = false;
      link.extraMs = 0;
    }
  }

  /** Returns since when two machines have reached each other in both directions, or null if they do not. */
  connectedSince(one: number, other: number): number | null {
    const there = this.#link(one, other);
    const back = this.#link(other, one);
    return there.isCut || back.isCut ? null : Math.max(there.upSinceMs, back.upSinceMs);
  }

  /** Does the same, but returns null while messages may be lost by chance, and no time before that ended. */
  reliableSince(one: number, other: number): number | null {
    const sinceMs = this.connectedSince(one, other);
    return sinceMs === null || this.quality.lossPerMille > 0 ? null : Math.max(sinceMs, this.#healedMs);
  }

  #deliverLater(link: Link, deliver: () => void): void {
    const { latencyMinMs, latencyMaxMs, reorders } = this.quality;
    const spreadMs = ((latencyMaxMs - latencyMinMs) * this.#random.below(1000)) / 1000;
    const atMs = this.#world.nowMs + latencyMinMs + spreadMs + link.extraMs;
    const arrivesMs = reorders ? atMs : Math.max(atMs, link.busyUntilMs);
    link.busyUntilMs = Math.max(link.busyUntilMs, arrivesMs);
    this.#world.after(arrivesMs - this.#world.nowMs, deliver);
  }

  #link(from: number, to: number): Link {
    const link = this.#links[from * this.#machines + to];
    if (link === undefined) invariant(false, `there are machines ${from} and ${to}`);
    return link;
  }
}
