/** Routes keys, clicks and pasted text to the tour, the log pane, or the rest of the screen. */
import { unreachable } from '../base/assert.ts';
import type { Effects } from './effects.ts';
import type { Guide } from './guide.ts';
import { everywhere } from './input/bindings.ts';
import type { InputEvent, MouseEvent } from './input/event.ts';
import type { Keymap } from './input/keymap.ts';
import type { ParsedEvent } from './input/parser.ts';
import type { Pane } from './pane.ts';
import type { Scene } from './scene.ts';
import type { Screen } from './screen.ts';
import type { Layout, Rect } from './view-model/layout.ts';
import { type Context, update } from './view-model/ui-state.ts';

export interface EventReceivers {
  readonly keymap: Keymap;
  readonly pane: Pane | null;
  readonly scene: Scene;
  readonly screen: Screen;
  readonly guide: Guide;
  readonly effects: Effects;
}

export class EventRouter {
  readonly #to: EventReceivers;
  /** True if the mouse was pressed in the log pane and has not been released yet. */
  #isDragging = false;

  constructor(receivers: EventReceivers) {
    this.#to = receivers;
  }

  take(events: readonly ParsedEvent[]): void {
    const { scene, screen } = this.#to;
    for (const event of events) {
      if (screen.around === null || !screen.isOurs) return;
      if (event.type === 'background') scene.state = { ...scene.state, theme: event.isLight ? 'light' : 'dark' };
      else this.#route(event, screen.around);
    }
    screen.paint();
  }

  #route(given: InputEvent, around: Context): void {
    const { scene, screen } = this.#to;
    const event = this.#pressedInBar(given, around) ?? given;
    if (scene.state.typing === null) {
      if (this.#offeredToTour(event)) return;
      if (this.#offeredToPane(event, around.layout)) {
        screen.paneChanged();
        return;
      }
    }
    this.#update(event, around);
  }

  /** Gives the event to the screen as a whole. */
  #update(event: InputEvent, drawn: Context): void {
    const { scene, screen, effects } = this.#to;
    // What a key means depends on the state now, not on the one that was drawn.
    scene.poll();
    const { observation, newest } = screen.frameInput();
    const next = update(scene.state, event, { ...drawn, observation, newest });
    scene.state = next.state;
    // Each event refers to the screen that the events before it have produced.
    screen.paint();
    for (const effect of next.effects) effects.carryOut(effect);
  }

  /** Returns the key that a click on the key bar stands for, or null if the event is something else. */
  #pressedInBar(event: InputEvent, { layout, keyBar }: Context): InputEvent | null {
    if (event.type !== 'mouse' || event.action !== 'press' || event.button !== 'left') return null;
    if (event.row !== layout.keys.row || this.#isElsewhere()) return null;
    const hit = keyBar.find((cell) => event.column >= cell.from && event.column < cell.to);
    return hit === undefined ? null : { type: 'key', key: hit.key, text: '' };
  }

  /** Whether a dialog is open, or a text is typed in the log pane. */
  #isElsewhere(): boolean {
    return this.#to.scene.state.dialog !== null || this.#to.pane?.typing === true;
  }

  /** Returns true if the tour had a use for the event. */
  #offeredToTour(event: InputEvent): boolean {
    return event.type === 'key' && !this.#isElsewhere() && this.#to.guide.key(event);
  }

  /** Returns true if the log pane had a use for the event. */
  #offeredToPane(event: InputEvent, layout: Layout): boolean {
    const { pane, scene, keymap } = this.#to;
    const rect = layout.sections.find((section) => section.name === 'logs')?.rect;
    if (pane === null || rect === undefined || scene.state.dialog !== null) return false;
    // A text that is being typed gets the keys until it is done, even if somebody has clicked elsewhere.
    const focused = scene.state.focus === 'logs' || pane.typing;
    switch (event.type) {
      case 'key': {
        const binding = keymap.bindingOf(event.key);
        if (!focused) return false;
        if (!pane.typing && binding !== null && everywhere.includes(binding)) return false;
        return pane.key(event);
      }
      case 'paste':
        return focused && pane.paste(event.text);
      case 'mouse':
        return this.#mouseToPane(pane, event, rect);
      default:
        return unreachable(event);
    }
  }

  /** Passes mouse events to the pane. A drag that began there belongs to it until the button is released. */
  #mouseToPane(pane: Pane, event: MouseEvent, rect: Rect): boolean {
    const row = event.row - rect.row - 1;
    const column = event.column - rect.column;
    const isInside = row >= 0 && row < rect.height - 1 && column >= 0 && column < rect.width;
    const wasDragging = this.#isDragging;
    if (event.action === 'press' || event.action === 'release') {
      this.#isDragging = event.action === 'press' && isInside;
    }
    const isForPane = event.action === 'drag' || event.action === 'release' ? wasDragging : isInside;
    if (!isForPane) return false;
    const { scene } = this.#to;
    // The screen of a process does not scroll. The focus brings its log lines back.
    if (event.action === 'press' || (event.action === 'wheel-up' && scene.processScreen !== null))
      scene.state = { ...scene.state, focus: 'logs' };
    return pane.mouse({ ...event, row, column });
  }
}
