/** The dialogs of the dashboard, and what keys and the wheel do in them. Pure. */
import { unreachable } from '../../base/assert.ts';
import type { Observation } from '../../supervisor/observe/model.ts';
import type { Binding, DialogBinding } from '../input/bindings.ts';
import type { KeyEvent, MouseEvent } from '../input/event.ts';
import type { Keymap } from '../input/keymap.ts';
import { withoutLastWord } from '../input/last-word.ts';
import type { Choice } from './actions.ts';
import { paletteItems, preselected } from './palette.ts';

export type Dialog =
  | { readonly type: 'help'; readonly scroll: number }
  | PaletteDialog
  | { readonly type: 'menu'; readonly title: string; readonly choices: readonly Choice[]; readonly index: number }
  | { readonly type: 'confirm'; readonly choice: Choice }
  /** Asks whether to end what runs. */
  | { readonly type: 'quit' };

interface PaletteDialog {
  readonly type: 'palette';
  readonly query: string;
  /** Null until the user has moved. `preselected` then applies. */
  readonly index: number | null;
  /** What was known when the palette was opened. Its items come from that, so that none of them moves while somebody chooses. */
  readonly observation: Observation;
}

/** What an event does. All but `show` close the dialog. */
export type DialogStep =
  | { readonly type: 'show'; readonly dialog: Dialog }
  | { readonly type: 'close' }
  /** `sure`: the user has answered the question about this choice. */
  | { readonly type: 'choose'; readonly choice: Choice; readonly sure: boolean }
  | { readonly type: 'perform'; readonly binding: Binding }
  | { readonly type: 'go-to'; readonly process: string }
  | { readonly type: 'quit' };

export interface DialogContext {
  readonly keymap: Keymap;
  /** The last line with which help can begin, while it is open. */
  readonly helpScrollMax: number;
}

const close: DialogStep = { type: 'close' };
const pageRows = 10;

export function stepDialog(dialog: Dialog, event: KeyEvent, around: DialogContext): DialogStep {
  const { keymap } = around;
  if (dialog.type === 'palette') return stepPalette(dialog, event, around);
  const binding = keymap.dialogBindingOf(event.key);
  if (dialog.type === 'quit') {
    // Whoever presses the key for it twice is sure.
    const isSure = binding === 'dialog-yes' || binding === 'dialog-accept' || keymap.bindingOf(event.key) === 'quit';
    return isSure ? { type: 'quit' } : close;
  }
  if (binding === 'dialog-close') return close;
  switch (dialog.type) {
    case 'help':
      if (binding === 'dialog-accept' || keymap.bindingOf(event.key) === 'help') return close;
      return { type: 'show', dialog: moved(dialog, binding, around) };
    case 'confirm':
      if (binding === 'dialog-yes' || binding === 'dialog-accept')
        return { type: 'choose', choice: dialog.choice, sure: true };
      return binding === 'dialog-no' ? close : { type: 'show', dialog };
    case 'menu': {
      const number = binding === null && /^[1-9]$/.test(event.key) ? Number(event.key) - 1 : -1;
      const chosen = dialog.choices[binding === 'dialog-accept' ? dialog.index : number];
      if (chosen !== undefined) return { type: 'choose', choice: chosen, sure: false };
      return { type: 'show', dialog: moved(dialog, binding, around) };
    }
    default:
      return unreachable(dialog);
  }
}

function stepPalette(dialog: PaletteDialog, { key, text }: KeyEvent, around: DialogContext): DialogStep {
  const { query, index, observation } = dialog;
  const { keymap } = around;
  const ask = (next: string): DialogStep => ({ type: 'show', dialog: { ...dialog, query: next, index: null } });
  const editing = keymap.textBindingOf(key);
  if (editing === 'text-erase') return ask([...query].slice(0, -1).join(''));
  if (editing === 'text-erase-all') return ask('');
  if (editing === 'text-erase-word') return ask(withoutLastWord(query));
  if (text !== '') return ask(query + text);
  const binding = keymap.dialogBindingOf(key);
  if (binding === 'dialog-close' || (binding === null && editing === 'text-cancel')) return close;
  const items = binding === 'dialog-accept' ? paletteItems(query, observation, keymap) : [];
  const item = items[index ?? preselected(query, items)];
  if (item === undefined) return { type: 'show', dialog: moved(dialog, binding, around) };
  if (item.type === 'process') return { type: 'go-to', process: item.name };
  return item.type === 'choice'
    ? { type: 'choose', choice: item.choice, sure: false }
    : { type: 'perform', binding: item.binding };
}

/** Adds pasted text to what is being typed. */
export function pasteInto(dialog: Dialog, text: string): Dialog {
  if (dialog.type !== 'palette') return dialog;
  return { ...dialog, query: dialog.query + (text.split(/[\r\n]/)[0] ?? ''), index: null };
}

/** The wheel moves within a dialog, and a click closes it. */
export function pointAtDialog(dialog: Dialog, { action }: MouseEvent, around: DialogContext): DialogStep {
  if (action === 'press') return close;
  const binding = action === 'wheel-up' ? 'dialog-up' : action === 'wheel-down' ? 'dialog-down' : null;
  return { type: 'show', dialog: moved(dialog, binding, around) };
}

/** Moves the text of the help, or the choice in a list. Returns the same dialog if the key moves nothing. */
function moved(dialog: Dialog, binding: DialogBinding | null, around: DialogContext): Dialog {
  switch (dialog.type) {
    case 'help': {
      const to = scrolledTo(binding, dialog.scroll, around.helpScrollMax);
      return to === null ? dialog : { type: 'help', scroll: Math.max(0, Math.min(to, around.helpScrollMax)) };
    }
    case 'menu': {
      const index = movedIndex(binding, dialog.index, dialog.choices.length);
      return index === null ? dialog : { ...dialog, index };
    }
    case 'palette': {
      const items = paletteItems(dialog.query, dialog.observation, around.keymap);
      const index = movedIndex(binding, dialog.index ?? preselected(dialog.query, items), items.length);
      return index === null ? dialog : { ...dialog, index };
    }
    case 'confirm':
    case 'quit':
      return dialog;
    default:
      return unreachable(dialog);
  }
}

/** Returns the new position, or null if the key does not move anything. */
function scrolledTo(binding: DialogBinding | null, scroll: number, max: number): number | null {
  switch (binding) {
    case 'dialog-up':
      return scroll - 1;
    case 'dialog-down':
      return scroll + 1;
    case 'dialog-page-up':
      return scroll - pageRows;
    case 'dialog-page-down':
      return scroll + pageRows;
    case 'dialog-first':
      return 0;
    case 'dialog-last':
      return max;
    default:
      return null;
  }
}

/** Returns the new index, or null if the key does not move anything. Going up from the first entry leads to the last one. */
function movedIndex(binding: DialogBinding | null, index: number, count: number): number | null {
  const last = Math.max(0, count - 1);
  if (binding === 'dialog-up' && index <= 0) return last;
  if (binding === 'dialog-down' && index >= last) return 0;
  const to = scrolledTo(binding, index, last);
  return to === null ? null : Math.max(0, Math.min(to, last));
}
