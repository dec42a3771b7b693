/** Remembers how a program has changed a terminal, so that it can be given back while the program goes on elsewhere. Pure. */

/** The modes that terminals have on by default: automatic wrapping, and a visible cursor. */
const usuallyOn = ['7', '25'];
/** The longest beginning of a sequence that a piece of output may end with. */
const lengthMax = 32;

export class PrivateModes {
  readonly #changed = new Map<string, 'h' | 'l'>();
  #rest = '';

  /** Takes the next piece of output. */
  push(text: string): void {
    const all = this.#rest + text;
    // biome-ignore lint/suspicious/noControlCharactersInRegex: sequences begin with one.
    for (const [, numbers = '', end] of all.matchAll(/\x1b\[\?([\d;]+)([hl])/g)) {
      for (const mode of numbers.split(';')) {
        const isUsual = usuallyOn.includes(mode) === (end === 'h');
        if (isUsual) this.#changed.delete(mode);
        else this.#changed.set(mode, end === 'h' ? 'l' : 'h');
      }
    }
    const begun = all.lastIndexOf('\x1b');
    this.#rest = begun >= 0 && all.length - begun < lengthMax ? all.slice(begun) : '';
  }

  /** Returns the sequences that undo the changes. */
  undo(): string {
    return `${[...this.#changed].map(([mode, end]) => `\x1b[?${mode}${end}`).join('')}\x1b[0m`;
  }
}
