/** The words of the tour. Each language has a file in `texts`, with the same entries and the same places to fill in. Pure. */
import { type AnyBinding, allBindings } from '../input/bindings.ts';
import { type Keymap, keyText } from '../input/keymap.ts';
import { type Line, printable, span } from '../view-model/line.ts';
import type { Language } from './languages.ts';
import en from './texts/en.json' with { type: 'json' };
import zh from './texts/zh.json' with { type: 'json' };

export type TextName = keyof typeof en;
/** What to fill in at `{name}`. */
export type Values = Readonly<Record<string, string>>;

export const textsOf: Readonly<Record<Language, Readonly<Record<TextName, string>>>> = { en, zh };

export class Texts {
  readonly #texts: Readonly<Record<TextName, string>>;
  readonly #keymap: Keymap;

  constructor(language: Language, keymap: Keymap) {
    this.#texts = textsOf[language];
    this.#keymap = keymap;
  }

  /** Returns a text with the values in their places. `{key:kill}` becomes the key that kills. What is filled in stands out. */
  line(name: TextName, values: Values = {}): Line {
    return this.#texts[name]
      .split(/(\{[^}]+\})/)
      .filter((piece) => piece !== '')
      .map((piece) => {
        const [, place] = /^\{(.+)\}$/.exec(piece) ?? [];
        if (place === undefined) return span(piece);
        const binding = bindingAt(place);
        if (binding !== null) return span(this.#key(binding), 'accent');
        return span(printable(values[place] ?? '…'), 'title');
      });
  }

  /** Returns the same as plain text. */
  text(name: TextName, values: Values = {}): string {
    return this.line(name, values)
      .map((one) => one.text)
      .join('');
  }

  #key(binding: AnyBinding): string {
    const [key] = this.#keymap.keysOf(binding);
    return key === undefined ? '-' : keyText(key);
  }
}

/** Returns the binding that `key:kill` names, or null if the place is for a value. */
export function bindingAt(place: string): AnyBinding | null {
  const [, name] = /^key:(.+)$/.exec(place) ?? [];
  // Only names of the table are ever found.
  return name !== undefined && Object.hasOwn(allBindings, name) ? (name as AnyBinding) : null;
}
