/** The default keys, and others for tests. */
import { type Keymap, type KeySettings, keymapOf } from '../../src/ui/input/keymap.ts';

/** Throws if the settings have a mistake. */
export function keymapWith(...files: readonly KeySettings[]): Keymap {
  const made = keymapOf(...files);
  if (!made.ok) throw new Error(made.error.map((one) => one.message).join('; '));
  return made.value;
}

export const keymap = keymapWith();
