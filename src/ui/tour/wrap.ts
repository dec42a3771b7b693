/** Breaks styled text into lines. Chinese has no blanks between words: its lines may end after almost any character. Pure. */
import { characterAt, displayWidth } from '../../base/text/display-width.ts';
import { clipLine, type Line, lineWidth, type Span } from '../view-model/line.ts';

/** No line begins with one of these, */
const closing = /^[，。、；：！？）」』》”’…,.;:!?)\]]$/;
/** and none ends with one of these. */
const opening = /^[（「『《“‘([]$/;

/** What stays on one line: a word, or a wide character with the marks that belong to it. */
interface Piece {
  readonly spans: Span[];
  /** Whether a blank stands before it, unless it begins a line. */
  readonly followsSpace: boolean;
}

/** Returns lines of at most `width` columns. A longer word is clipped. */
export function wrapLine(line: Line, width: number): readonly Line[] {
  const lines: Line[] = [];
  let current: Line = [];
  for (const { spans, followsSpace } of piecesOf(line)) {
    const longer = current.length > 0 && followsSpace ? [...current, { text: ' ', style: 'text' as const }] : current;
    if (current.length > 0 && lineWidth(longer) + lineWidth(spans) > width) {
      lines.push(current);
      current = clipLine(spans, width);
    } else current = [...longer, ...clipLine(spans, width)];
  }
  return current.length > 0 ? [...lines, current] : lines;
}

function piecesOf(line: Line): readonly Piece[] {
  const pieces: Piece[] = [];
  let followsSpace = false;
  /** The character before, and whether a line may end after it. */
  let last = '';
  for (const { text, style } of line) {
    for (let at = 0, character = ''; at < text.length; at += character.length) {
      character = characterAt(text, at);
      if (character === ' ') {
        followsSpace = true;
        continue;
      }
      const isFree = (isWide(character) || isWide(last)) && !closing.test(character) && !opening.test(last);
      const piece = pieces.at(-1);
      if (piece === undefined || followsSpace || isFree)
        pieces.push({ spans: [{ text: character, style }], followsSpace });
      else append(piece.spans, { text: character, style });
      followsSpace = false;
      last = character;
    }
  }
  return pieces;
}

function append(spans: Span[], added: Span): void {
  const last = spans.at(-1);
  if (last?.style === added.style) spans[spans.length - 1] = { ...last, text: last.text + added.text };
  else spans.push(added);
}

function isWide(character: string): boolean {
  return displayWidth(character) > 1;
}
