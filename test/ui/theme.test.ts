import { describe, expect, it } from 'vitest';
import { type StyleName, type ThemeName, themeOf } from '../../src/ui/theme.ts';

const styles: readonly StyleName[] = [
  ...(['text', 'dim', 'title', 'accent', 'good', 'warn', 'bad', 'leader', 'fault'] as const),
  ...(['selected', 'match', 'current-match', 'bar', 'bar-key'] as const),
  ...(['process-0', 'process-1', 'process-2', 'process-3', 'process-4', 'process-5'] as const),
];
const [black, white] = [0, 1];
/** WCAG asks 3 of large text and 4.5 of small text. Light grey is meant to stand back. */
const contrastMin = 3.5;

/** Returns the relative luminance of one of xterm's 240 fixed colours, after WCAG. */
function luminanceOf(index: number): number {
  const level = (value: number) => (value === 0 ? 0 : 55 + 40 * value);
  const at = index - 16;
  const rgb =
    index > 231
      ? Array<number>(3).fill(8 + 10 * (index - 232))
      : [at / 36, (at / 6) % 6, at % 6].map((one) => level(Math.floor(one)));
  const [red = 0, green = 0, blue = 0] = rgb.map((one) =>
    one <= 10 ? one / 255 / 12.92 : ((one / 255 + 0.055) / 1.055) ** 2.4,
  );
  return 0.2126 * red + 0.7152 * green + 0.0722 * blue;
}

/** Returns the contrast between a text and what is behind it, on a terminal that is black on white or the other way round. */
function contrastOf(theme: ThemeName, style: StyleName, background: number): number {
  const painted = themeOf(theme).paint(style, 'x');
  const colour = (kind: 3 | 4) => new RegExp(`[[;]${kind}8;5;(\\d+)`).exec(painted)?.[1];
  const [text, behind] = [colour(3), colour(4)];
  const front = text !== undefined ? luminanceOf(Number(text)) : /[[;]30;/.test(painted) ? black : 1 - background;
  const back = behind === undefined ? background : luminanceOf(Number(behind));
  return (Math.max(front, back) + 0.05) / (Math.min(front, back) + 0.05);
}

describe.each<[ThemeName, string, number]>([
  ['dark', 'black', black],
  ['colour-blind', 'black', black],
  ['light', 'white', white],
  ['neutral', 'black', black],
  ['neutral', 'white', white],
])('the theme %s on %s', (theme, _, background) => {
  it.each(styles)('%s is readable', (style) => {
    expect(contrastOf(theme, style, background)).toBeGreaterThanOrEqual(contrastMin);
  });
});
