/**
 * Measures how many columns a text takes on a terminal, because texts are aligned and cut by what people see, not by bytes or code points.
 * The widths are string-width's. Asking string-width for each whole text would take 4 µs a character, most of that time to find where characters end.
 * Pure.
 */
import stringWidth from 'string-width';
import { tryOr } from '../try-or.ts';

/** These characters take one column each, and are by far the most common. */
const ascii = /^[\x20-\x7e]*$/;

/**
 * Matches what shares one width with its neighbours: emoji with joiners, selectors or skin tones, flags, and parts of Hangul syllables.
 * Marks need not be here, because they add a width of their own, which is mostly none.
 */
const joining = /[\u200d\ufe0f\u20e3\p{Regional_Indicator}\p{Emoji_Modifier}\u1100-\u11ff\ua960-\ua97f\ud7b0-\ud7ff]/u;
/** Marks at the end that have a width of their own. A selector or a keycap changes the width of the preceding character. */
const trailingMarks = /(?:(?![\ufe0f\u20e3])\p{Mark})+$/u;
/** Created at the first use, because creating a segmenter takes some milliseconds. */
let segmenter: Intl.Segmenter | null = null;
/** The longest character that is looked at, in UTF-16 units. */
const characterUnitsMax = 64;

/** The widths that have been asked for. */
const known = new Map<string, number>();
const knownMax = 4096;

/** Returns how many columns `text` takes. The text must not contain control characters. */
export function displayWidth(text: string): number {
  return ascii.test(text) ? text.length : fitting(text, 0, Number.POSITIVE_INFINITY).columns;
}

/**
 * Finds how much of `text` fits into `columns` columns, beginning at `from`. Returns the index where that part ends, and how many columns the part
 * takes. No character is cut in half.
 */
export function fitting(
  text: string,
  from: number,
  columns: number,
): { readonly to: number; readonly columns: number } {
  let to = from;
  let used = 0;
  while (to < text.length) {
    const character = characterAt(text, to);
    const width = widthOf(character);
    if (used + width > columns) break;
    used += width;
    to += character.length;
  }
  return { to, columns: used };
}

/** Returns the character that begins at `at`, complete as far as its width is concerned. */
export function characterAt(text: string, at: number): string {
  const first = codePointAt(text, at);
  if (!joining.test(first) && !joining.test(codePointAt(text, at + first.length))) return first;
  segmenter ??= new Intl.Segmenter();
  const [character] = segmenter.segment(text.slice(at, at + characterUnitsMax));
  return character?.segment.replace(trailingMarks, '') || first;
}

function codePointAt(text: string, at: number): string {
  const code = text.codePointAt(at);
  return code === undefined ? '' : String.fromCodePoint(code);
}

function widthOf(character: string): number {
  let width = known.get(character);
  if (width === undefined) {
    // The package is loaded at its first call, and may be missing while clusterctl is installed again.
    width = tryOr(() => stringWidth(character), undefined);
    if (width === undefined) return 1;
    if (known.size === knownMax) known.clear();
    known.set(character, width);
  }
  return width;
}
