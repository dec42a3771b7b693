/** What a user does at the terminal, after parsing. Pure. */

/**
 * A key as one word. It is the character that the key types (`a`, `A`, `/`, `é`), or a name (`enter`, `escape`, `tab`, `backspace`,
 * `delete`, `insert`, `up`, `down`, `left`, `right`, `home`, `end`, `page-up`, `page-down`, `space`, `f1` to `f12`). Modifiers stand before
 * it in the order `ctrl-`, `alt-`, `shift-`, as in `ctrl-c`, `shift-tab` and `alt-enter`. A character typed with Shift is simply that
 * character.
 */
export interface KeyEvent {
  readonly type: 'key';
  readonly key: string;
  /** The text that the key types into a text field. Empty for keys that type nothing. */
  readonly text: string;
  /** What the terminal has sent, which a process gets unchanged. Absent for a click on the key bar. */
  readonly sequence?: string;
}

export interface MouseEvent {
  readonly type: 'mouse';
  readonly action: 'press' | 'release' | 'drag' | 'wheel-up' | 'wheel-down';
  readonly button: 'left' | 'middle' | 'right' | 'none';
  /** Row and column count from 0, on the screen or in the pane that gets the event. */
  readonly row: number;
  readonly column: number;
}

/** Text from a bracketed paste. Key bindings must not see it. */
export interface PasteEvent {
  readonly type: 'paste';
  readonly text: string;
}

/** The terminal's answer to a question about its background (OSC 11). */
export interface BackgroundReport {
  readonly type: 'background';
  readonly isLight: boolean;
}

export type InputEvent = KeyEvent | MouseEvent | PasteEvent;
