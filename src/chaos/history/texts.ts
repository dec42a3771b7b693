/** Numbers texts, so that millions of operations can name keys and values without a string each. */

export class Texts {
  readonly #numbers = new Map<string, number>();
  /** Number 0 stands for no text at all, such as the value of a key that does not exist. */
  readonly #texts: string[] = [''];
  #characters = 0;

  /** Returns the number of a text, which is the same each time. The first text has number 1. */
  numberOf(text: string): number {
    const known = this.#numbers.get(text);
    if (known !== undefined) return known;
    const number = this.#texts.length;
    this.#numbers.set(text, number);
    this.#texts.push(text);
    this.#characters += text.length;
    return number;
  }

  /** Returns the number of a text, or 0 if it has none yet. */
  find(text: string): number {
    return this.#numbers.get(text) ?? 0;
  }

  textOf(number: number): string {
    return this.#texts[number] ?? '';
  }

  /** The highest number. */
  get last(): number {
    return this.#texts.length - 1;
  }

  /** The length of all texts together. */
  get characters(): number {
    return this.#characters;
  }
}
