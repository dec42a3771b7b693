/**
 * What the parts of the screen look like. Everything that is drawn names a style, and a theme turns that into escape sequences. A style
 * never says anything that the text does not say too, because the theme `mono` has no colours. Pure.
 */

/** `process-0` to `process-5` are the colours of processes, chosen by `colourIndex` modulo 6. */
export type StyleName =
  | 'text'
  | 'dim'
  | 'title'
  | 'border'
  /** The border of the pane that has the focus, and the names of keys. */
  | 'accent'
  | 'good'
  | 'warn'
  | 'bad'
  | 'leader'
  | 'fault'
  | 'selected'
  | 'match'
  | 'current-match'
  | 'bar'
  /** A key in the key bar. */
  | 'bar-key'
  | 'process-0'
  | 'process-1'
  | 'process-2'
  | 'process-3'
  | 'process-4'
  | 'process-5';

/** `neutral` is for terminals of which nobody knows whether they are light. */
export type ThemeName = 'dark' | 'light' | 'neutral' | 'colour-blind' | 'mono';

export interface Theme {
  readonly name: ThemeName;
  /** Returns `text` in a style, which ends with it. */
  paint(style: StyleName, text: string): string;
}

export const themeNames: readonly ThemeName[] = ['dark', 'light', 'neutral', 'colour-blind', 'mono'];

/** SGR parameters for each style. Empty means the terminal's own look. */
type Palette = Readonly<Record<StyleName, string>>;

const dark: Palette = {
  text: '',
  dim: '38;5;245',
  title: '1',
  border: '38;5;240',
  accent: '38;5;81',
  good: '38;5;114',
  warn: '38;5;221',
  bad: '1;38;5;203',
  leader: '1;38;5;221',
  fault: '38;5;209',
  selected: '48;5;237',
  match: '30;48;5;222',
  'current-match': '1;30;48;5;208',
  bar: '38;5;252;48;5;236',
  'bar-key': '1;38;5;81;48;5;236',
  'process-0': '38;5;114',
  'process-1': '38;5;80',
  'process-2': '38;5;176',
  'process-3': '38;5;185',
  'process-4': '38;5;75',
  'process-5': '38;5;210',
};

const light: Palette = {
  ...dark,
  dim: '38;5;243',
  border: '38;5;248',
  accent: '38;5;25',
  good: '38;5;28',
  warn: '38;5;130',
  bad: '1;38;5;160',
  leader: '1;38;5;130',
  fault: '38;5;166',
  selected: '48;5;253',
  match: '30;48;5;222',
  bar: '38;5;236;48;5;254',
  'bar-key': '1;38;5;25;48;5;254',
  'process-0': '38;5;28',
  'process-1': '38;5;30',
  'process-2': '38;5;90',
  'process-3': '38;5;94',
  'process-4': '38;5;25',
  'process-5': '38;5;124',
};

/** Colours half-way between black and white. Whatever needs a background brings its own. */
const neutral: Palette = {
  ...dark,
  dim: '38;5;243',
  border: '38;5;244',
  accent: '38;5;31',
  good: '38;5;28',
  warn: '38;5;130',
  bad: '1;38;5;196',
  leader: '1;38;5;130',
  fault: '38;5;163',
  selected: '38;5;255;48;5;239',
  'process-0': '38;5;28',
  'process-1': '38;5;30',
  'process-2': '38;5;133',
  'process-3': '38;5;64',
  'process-4': '38;5;63',
  'process-5': '38;5;131',
};

/** The palette of Okabe and Ito in the nearest of 256 colours. People with any common colour vision deficiency can tell these apart. */
const colourBlind: Palette = {
  ...dark,
  accent: '38;5;74',
  'bar-key': '1;38;5;74;48;5;236',
  good: '38;5;74',
  warn: '38;5;227',
  bad: '1;38;5;166',
  leader: '1;38;5;227',
  fault: '38;5;214',
  'process-0': '38;5;74',
  'process-1': '38;5;214',
  'process-2': '38;5;36',
  'process-3': '38;5;227',
  'process-4': '38;5;175',
  'process-5': '38;5;166',
};

const mono: Palette = {
  text: '',
  dim: '',
  title: '1',
  border: '',
  accent: '1',
  good: '',
  warn: '1',
  bad: '1;4',
  leader: '1',
  fault: '1',
  selected: '7',
  match: '7',
  'current-match': '1;4;7',
  bar: '7',
  'bar-key': '1;7',
  'process-0': '',
  'process-1': '',
  'process-2': '',
  'process-3': '',
  'process-4': '',
  'process-5': '',
};

const palettes: Readonly<Record<ThemeName, Palette>> = { dark, light, neutral, 'colour-blind': colourBlind, mono };

export function themeOf(name: ThemeName): Theme {
  const palette = palettes[name];
  return {
    name,
    paint: (style, text) => (palette[style] === '' || text === '' ? text : `\x1b[${palette[style]}m${text}\x1b[0m`),
  };
}

/** Returns the style for a process's name. */
export function processStyle(colourIndex: number): StyleName {
  return (
    (['process-0', 'process-1', 'process-2', 'process-3', 'process-4', 'process-5'] as const)[colourIndex % 6] ?? 'text'
  );
}
