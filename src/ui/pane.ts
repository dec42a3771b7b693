/**
 * A part of the screen that draws itself as rows of text, without React, which is too slow for what changes with every log line. The
 * dashboard gives it a rectangle, passes keys to it while it has the focus, and asks it a few times a second whether it has changed.
 */
import type { KeyEvent, MouseEvent } from './input/event.ts';
import type { Theme } from './theme.ts';

export interface Pane {
  /** How many columns there are for the text of a line, as it was drawn last. */
  readonly textWidth: number;
  /**
   * Returns at most `height` rows of at most `width` columns. They may contain only SGR sequences, and these are reset at the end of each
   * row. Called after `tick` returned true, after input, and when the size or the theme has changed. Both sizes are at least 1.
   * `isBrief` leaves out the routine lines of etcds, unless the user has chosen which lines to see.
   */
  rows(width: number, height: number, theme: Theme, isBrief?: boolean): readonly string[];
  /**
   * Returns the text for the border of the pane, at most `width` columns: what is shown, filters, n/N of the search, "12 new lines". Called
   * after `rows`.
   */
  status(width: number, theme: Theme): string;
  /** True while a text is being typed. The pane then gets all keys. */
  readonly typing: boolean;
  /**
   * Gets a key while the pane has the focus, before the dashboard looks at it. Keys that do the same everywhere come only while it is
   * `typing`. Returns false if the pane has no use for the key, which then belongs to the dashboard.
   */
  key(event: KeyEvent): boolean;
  /**
   * Row and column count from 0 within the pane. A drag that began there may go beyond it. Returns false if the pane has no use for the event.
   */
  mouse(event: MouseEvent): boolean;
  /** Gets pasted text. Returns false if nothing is being typed. */
  paste(text: string): boolean;
  /** Shows only this process from now on, or all of them. */
  showOnly(name: string | null): void;
  /** Shows the newest output of this process, a question without a line end too, because somebody answers it. */
  showAnswered(name: string): void;
  /** Takes in what has arrived. Returns true if rows or status would now look different. Called at most a few times a second. */
  tick(): boolean;
  close(): void;
}

/** What a pane can ask of the dashboard around it. */
export interface PaneHost {
  /** Call this when rows or status have changed outside of a tick. The dashboard paints soon after. */
  changed(): void;
  /** Copies the text to the user's clipboard with OSC 52. */
  copy(text: string): void;
  /** Shows a line about something that has happened, for a few seconds. */
  report(text: string): void;
  /**
   * Leaves the screen to another program until it ends. `run` is called with the terminal as it was before the dashboard. The dashboard
   * comes back when its promise is settled. `closing` aborts when the dashboard closes, and `run` must then stop the program.
   */
  handOver(run: (closing: AbortSignal) => Promise<void>): Promise<void>;
}
