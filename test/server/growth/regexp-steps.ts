/** Counts the steps that a backtracking matcher, such as V8's, takes for a regular expression. V8 itself does not tell. */

/** Matches from a position on, and passes each position where it can end to `next`, until that returns true. */
type Matcher = (text: string, at: number, next: (end: number) => boolean) => boolean;

/** A group's opening, a class, an escape or one character. */
const atomPattern = /\((?:\?[:=!])?|\[(?:[^\]\\]|\\.)*\]|\\(?:u[\da-f]{4}|x[\da-f]{2}|p\{\w+\}|.)|./isy;
const quantifierPattern = /[*+?]|\{(\d+)(,?)(\d*)\}/y;

/** Searches a text as `exec` would. Returns how often it has looked at a character, and gives up above `stepsMax`. */
type Search = (text: string, from: number, stepsMax: number) => number;

export function countingSearch({ source, flags }: RegExp): Search {
  let steps = 0;
  let stepsAllowed = 0;
  let position = 0;
  const take = (pattern: RegExp): RegExpExecArray | null => {
    pattern.lastIndex = position;
    const match = pattern.exec(source);
    position += match?.[0].length ?? 0;
    return match;
  };

  const alternatives = (): Matcher => {
    const first = sequence();
    if (source[position++] !== '|') return first;
    const others = alternatives();
    return (text, at, next) => first(text, at, next) || others(text, at, next);
  };

  const sequence = (): Matcher => {
    if (position === source.length || source[position] === '|' || source[position] === ')')
      return (_text, at, next) => next(at);
    const first = term();
    const rest = sequence();
    return (text, at, next) => first(text, at, (end) => rest(text, end, next));
  };

  const term = (): Matcher => {
    const atom = take(atomPattern)?.[0] ?? '';
    if (atom === '^') return (_text, at, next) => at === 0 && next(at);
    if (atom === '$') return (text, at, next) => at === text.length && next(at);
    // A reference to a group counts as empty.
    if (/^\\[1-9]/.test(atom)) return (_text, at, next) => next(at);
    const inner = atom.startsWith('(') ? alternatives() : character(atom);
    if (atom === '(?=' || atom === '(?!')
      return (text, at, next) => inner(text, at, () => true) === (atom === '(?=') && next(at);
    const [least, most] = boundsOf(take(quantifierPattern));
    return atom.startsWith('(') ? repeatedGroup(inner, least, most) : repeatedCharacter(inner, least, most);
  };

  const character = (atom: string): Matcher => {
    const pattern = new RegExp(atom, flags.replace(/[gy]/g, ''));
    const known = new Map<string, boolean>();
    return (text, at, next) => {
      if (++steps > stepsAllowed) return false;
      const one = text.charAt(at);
      if (!known.has(one)) known.set(one, pattern.test(one));
      return known.get(one) === true && next(at + 1);
    };
  };

  const whole = alternatives();
  return (text, from, stepsMax) => {
    steps = 0;
    stepsAllowed = stepsMax;
    const last = flags.includes('y') ? from : text.length;
    for (let at = from; at <= last; at++) if (whole(text, at, () => true)) break;
    return steps;
  };
}

function boundsOf(quantifier: RegExpExecArray | null): readonly [least: number, most: number] {
  const [text = '', least, comma, most] = quantifier ?? [];
  if (least !== undefined) return [Number(least), comma === '' ? Number(least) : Number(most || Infinity)];
  return [text === '' || text === '+' ? 1 : 0, text === '' || text === '?' ? 1 : Infinity];
}

function repeatedGroup(inner: Matcher, least: number, most: number): Matcher {
  if (most === 0) return (_text, at, next) => next(at);
  return (text, at, next) =>
    inner(text, at, (end) => repeatedGroup(inner, least - 1, end > at ? most - 1 : 0)(text, end, next)) ||
    (least <= 0 && next(at));
}

/** Needs no stack, however often the character repeats. */
function repeatedCharacter(inner: Matcher, least: number, most: number): Matcher {
  return (text, at, next) => {
    let count = 0;
    while (count < most && inner(text, at + count, () => true)) count++;
    for (; count >= least; count--) if (next(at + count)) return true;
    return false;
  };
}
