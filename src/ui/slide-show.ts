/** Plays slides by itself, at the pace of a reader, until a key takes over. */

import { invariant } from '../base/assert.ts';
import type { Clock, Timer } from '../base/ports.ts';
import { err } from '../base/result.ts';
import type { Slide } from '../chaos/recording/slides.ts';
import type { DashboardSource, Narration, SlideControls } from './source.ts';

/** A slide stays for this long, and for the time to read it. */
const lookMs = 3_000;
const readingMsPerWord = 250;

export class SlideShow implements SlideControls {
  readonly #title: string;
  readonly #slides: readonly Slide[];
  readonly #clock: Clock;
  readonly #listeners = new Set<() => void>();
  #at = 0;
  #narration: Narration;
  /** Null while paused. */
  #timer: Timer | null = null;

  /** Starts to play at the first subscriber. `slides` must not be empty. */
  constructor(title: string, slides: readonly Slide[], clock: Clock) {
    this.#title = title;
    this.#slides = slides;
    this.#clock = clock;
    this.#narration = this.#narrate();
  }

  get source(): DashboardSource {
    return {
      title: this.#title,
      observation: () => this.#slide.observation,
      narration: () => this.#narration,
      subscribe: (listener) => {
        this.#listeners.add(listener);
        this.#show(this.#at, true);
        return () => {
          this.#listeners.delete(listener);
          this.#show(this.#at, false);
        };
      },
      slides: this,
      history: null,
      act: async () => err('a recording is read-only'),
    };
  }

  toggle(): void {
    const isAtEnd = this.#at === this.#slides.length - 1;
    this.#show(isAtEnd ? 0 : this.#at, this.#timer === null);
  }

  move(count: number): void {
    this.#show(Math.max(0, Math.min(this.#slides.length - 1, this.#at + count)), false);
  }

  get #slide(): Slide {
    const slide = this.#slides[this.#at];
    invariant(slide !== undefined, 'a slide show has a slide');
    return slide;
  }

  #show(at: number, plays: boolean): void {
    this.#timer?.cancel();
    this.#at = at;
    const { sentence, notes } = this.#slide;
    const words = [sentence, ...notes].join(' ').split(/\s+/).length;
    const hasNext = plays && at < this.#slides.length - 1;
    this.#timer = hasNext ? this.#clock.after(lookMs + words * readingMsPerWord, () => this.#show(at + 1, true)) : null;
    this.#narration = this.#narrate();
    for (const listener of this.#listeners) listener();
  }

  #narrate(): Narration {
    const { sentence, notes, evidence } = this.#slide;
    const position = { at: this.#at, count: this.#slides.length, isPlaying: this.#timer !== null };
    return { title: this.#title, sentence, notes, position, ...(evidence && { evidence }) };
  }
}
