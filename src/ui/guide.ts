/** Leads the tour or a slide show: turns its pages, and does what it needs for the next one. */

import type { Observation } from '../supervisor/observe/model.ts';
import type { Effects } from './effects.ts';
import type { Binding } from './input/bindings.ts';
import type { KeyEvent } from './input/event.ts';
import type { Keymap } from './input/keymap.ts';
import type { Scene } from './scene.ts';
import type { DashboardSource } from './source.ts';
import { type TourEffect, turnPage, watchMembers, withReads } from './tour/tour-state.ts';

const slideMoves: Readonly<Partial<Record<Binding, number>>> = {
  earlier: -1,
  later: 1,
  first: Number.NEGATIVE_INFINITY,
  live: Number.POSITIVE_INFINITY,
};

export class Guide {
  readonly #source: DashboardSource;
  readonly #keymap: Keymap;
  readonly #scene: Scene;
  readonly #effects: Effects;

  constructor(source: DashboardSource, keymap: Keymap, scene: Scene, effects: Effects) {
    this.#source = source;
    this.#keymap = keymap;
    this.#scene = scene;
    this.#effects = effects;
  }

  /** Lets the tour see what the members report, or shows the next sentence of a scenario. */
  watch(newest: Observation): void {
    const narration = this.#source.narration?.();
    if (narration !== undefined && narration !== this.#scene.state.narration) {
      this.#scene.state = { ...this.#scene.state, narration };
      this.#scene.poll(newest);
    }
    const { tour } = this.#scene.state;
    if (tour === null) return;
    const next = watchMembers(tour, newest, this.#source.load?.isOn === true);
    if (next.tour === tour) return;
    this.#scene.state = { ...this.#scene.state, tour: next.tour };
    if (next.effect !== null) this.#help(next.effect);
  }

  /** Returns true if the tour or the slide show had a use for the key. */
  key(event: KeyEvent): boolean {
    if (this.#turnSlide(event)) return true;
    const { tour } = this.#scene.state;
    const binding = tour === null ? null : this.#keymap.tourBindingOf(event.key);
    const turned = tour === null || binding === null ? null : turnPage(tour, binding, this.#source.observation());
    if (turned === null) return false;
    this.#scene.state = { ...this.#scene.state, tour: turned };
    return true;
  }

  #turnSlide({ key }: KeyEvent): boolean {
    const { slides } = this.#source;
    const binding = this.#keymap.bindingOf(key);
    const count = binding === null ? undefined : slideMoves[binding];
    if (slides === undefined || (count === undefined && binding !== 'freeze')) return false;
    if (count === undefined) slides.toggle();
    else slides.move(count);
    this.watch(this.#source.observation());
    return true;
  }

  #help(effect: TourEffect): void {
    if (effect.type === 'act') void this.#effects.act(effect.action);
    else if (effect.type === 'load') void this.#effects.toggleLoad();
    else void this.#read(effect.leader, effect.member);
  }

  /** Reads the same key from two members, for the tour to compare. */
  async #read(leader: string, member: string): Promise<void> {
    const { load } = this.#source;
    if (load === undefined) return;
    const [fresh, stale, linearizable] = await Promise.all([
      load.read(leader, 'linearizable'),
      load.read(member, 'serializable'),
      load.read(member, 'linearizable'),
    ]);
    const { tour } = this.#scene.state;
    const reads = { leader, fresh: fresh ?? '-', stale: stale ?? '-', ...(linearizable !== null && { linearizable }) };
    if (tour !== null) this.#scene.state = { ...this.#scene.state, tour: withReads(tour, reads) };
  }
}
