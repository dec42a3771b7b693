/** Compose's interpolation of a value: `$NAME`, `${NAME}`, `$$`, and the forms such as `${NAME:-default}`. Pure. */
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: env files have this syntax.
import { err, ok, type Result } from '../../base/result.ts';
import { lineEnd, tooLong, valuesLengthMax } from './draft.ts';
import type { Defect } from './model.ts';
import { choice, joinTemplates, mentionOf, protect } from './template.ts';

/** Returns the template of the variable `name` for the value of `key`, or undefined if the variable is unset. */
export type Lookup = (name: string, key: string) => string | undefined | { readonly isDeferred: true };

export interface Interpolated {
  readonly template: string;
  /** The references that have neither a value nor a default. They are replaced by nothing. */
  readonly unset: readonly UnsetReference[];
  /** Whether the value has a `$(`, which stays text. */
  readonly hasCommand: boolean;
}

export interface UnsetReference extends Pick<Reference, 'name' | 'isBraced'> {
  readonly isWholeValue: boolean;
}

/** A reference as it is written. `${A:-b}` has the operator `:-` and the word `b`, and `$A` has neither. */
interface Reference {
  readonly name: string;
  readonly isBraced: boolean;
  readonly operator: string;
  readonly word: string;
  /** True for both references in `${A:-$B}`, and for neither in `${A:-$B}/c`. */
  readonly isWholeValue: boolean;
}

/** Deeper nesting of `${…}` is an error, because each level scans its word again. */
const depthMax = 32;
const token = /\$(?:[$(]|([A-Za-z_]\w*)|\{(?:([A-Za-z_]\w*)(\}|:?[-+?]))?)/g;

/** Interpolates the values of one file, which share the limit on their length. */
export class Interpolation {
  readonly #lookUp: Lookup;
  readonly #staysText: (name: string, key: string) => boolean;
  /** The length of all texts that references have been replaced by, in characters. Nested references count too. */
  #length = 0;
  #key = '';
  #unset: UnsetReference[] = [];
  #hasCommand = false;
  #sources = new Set<string>();

  /** `staysText` says whether a `$name` without braces is text while that variable is unset. */
  constructor(lookUp: Lookup, staysText: (name: string, key: string) => boolean = () => false) {
    this.#staysText = staysText;
    this.#lookUp = lookUp;
  }

  get isExhausted(): boolean {
    return this.#length > valuesLengthMax;
  }

  /** The variables that the last value has referred to. */
  get sources(): ReadonlySet<string> {
    return this.#sources;
  }

  apply(key: string, text: string): Result<Interpolated, Defect> {
    this.#key = key;
    this.#unset = [];
    this.#hasCommand = false;
    this.#sources = new Set();
    const template = this.#template(text, 0, true);
    return template.ok ? ok({ template: template.value, unset: this.#unset, hasCommand: this.#hasCommand }) : template;
  }

  #template(text: string, depth: number, isWholeValue: boolean): Result<string, Defect> {
    if (depth > depthMax) return err(this.#invalid(`has more than ${depthMax} levels of \${…}`));
    const parts: string[] = [];
    let at = 0;
    for (let match = nextToken(text, at); match !== null; match = nextToken(text, at)) {
      parts.push(protect(text.slice(at, match.index)));
      at = match.index + match[0].length;
      if (match[0] === '$$' || match[0] === '$(') {
        this.#hasCommand ||= match[0] === '$(';
        parts.push(protect(match[0] === '$$' ? '$' : '$('));
        continue;
      }

      const [, bare, braced, sign = '}'] = match;
      const name = bare ?? braced;
      const end = sign === '}' ? at : closingBrace(text, at);
      if (name === undefined || end < 0) return err(this.#invalid('has an invalid or unterminated ${…}'));
      const operator = sign === '}' ? '' : sign;
      const word = text.slice(at, end);
      if (operator !== '') at = end + 1;
      const isAlone = isWholeValue && match.index === 0 && at === text.length;
      const replaced = this.#replaced(
        { name, isBraced: bare === undefined, operator, word, isWholeValue: isAlone },
        depth,
      );
      if (!replaced.ok) return replaced;
      this.#length += replaced.value.length;
      if (this.isExhausted) return err(tooLong(this.#key));
      parts.push(replaced.value);
    }
    return ok(joinTemplates([...parts, protect(text.slice(at))]));
  }

  /** A word that is not chosen is not interpolated, so it can neither fail nor warn. */
  #replaced(reference: Reference, depth: number): Result<string, Defect> {
    const { name, isBraced, operator, word, isWholeValue } = reference;
    const found = this.#lookUp(name, this.#key);
    if (typeof found === 'object') return this.#deferred(reference, depth);

    if (found === undefined && !isBraced && this.#staysText(name, this.#key)) return ok(protect(`$${name}`));

    this.#sources.add(name);
    const isMissing = found === undefined || (found === '' && operator.startsWith(':'));
    if (operator.endsWith('+')) return isMissing ? ok('') : this.#template(word, depth + 1, isWholeValue);
    if (!isMissing) return ok(found);
    if (operator.endsWith('-')) return this.#template(word, depth + 1, isWholeValue);
    if (operator.endsWith('?')) return err(this.#required(reference));
    this.#unset.push({ name, isBraced, isWholeValue });
    return ok('');
  }

  /** Each process decides for itself. A run warns of a required variable that the run cannot fill in. */
  #deferred({ name, isBraced, operator, word, isWholeValue }: Reference, depth: number): Result<string, Defect> {
    if (!isBraced && this.#staysText(name, this.#key))
      return ok(choice({ name, unset: protect(`$${name}`), empty: '', set: mentionOf(name) }));
    if (operator === '' || operator.endsWith('?')) return ok(mentionOf(name, isBraced));
    const other = this.#template(word, depth + 1, isWholeValue);
    if (!other.ok) return other;
    const unset = operator.endsWith('-') ? other.value : '';
    const set = operator.endsWith('-') ? mentionOf(name) : other.value;
    return ok(choice({ name, unset, empty: operator.startsWith(':') ? unset : set, set }));
  }

  #invalid(problem: string): Defect {
    const hint = 'write ${NAME} or ${NAME:-default}; single quotes keep a $';
    return { code: 'interpolation', message: `the value of ${this.#key} ${problem}`, hint };
  }

  /** The word is the file's own error message. The message is shown as written, because its variables may be secrets. */
  #required({ name, word }: Reference): Defect {
    const message = `${this.#key} requires ${name}, which has no value${word === '' ? '' : `: ${word}`}`;
    return { code: 'required', message, hint: `set ${name} in the environment, or earlier in the env files` };
  }
}

function nextToken(text: string, position: number): RegExpExecArray | null {
  token.lastIndex = position;
  return token.exec(text);
}

/**
 * Returns the position of the brace that ends the word at `start`, or -1 if the word's line has no such brace. Braces nest, but as in
 * Compose, the character right after a `{` does not count. If the braces do not balance, the last brace of the line ends
 * the word: the default in `${A:-{}}` is `{}`.
 */
function closingBrace(text: string, start: number): number {
  let open = 1;
  let at = start;
  for (; at < text.length && text[at] !== '\n'; at++) {
    if (text[at] === '}' && --open === 0) return at;
    if (text[at] !== '{') continue;
    open++;
    if (text[at + 1] !== '\n') at++;
  }
  const last = text.lastIndexOf('}', lineEnd(text, start));
  return last < start ? -1 : last;
}
