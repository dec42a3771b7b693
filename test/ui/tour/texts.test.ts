/** Whoever translates the tour hears from these tests what is missing or too long. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { languageOf, languages } from '../../../src/ui/tour/languages.ts';
import { lessons } from '../../../src/ui/tour/lessons.ts';
import { panelRows, panelView } from '../../../src/ui/tour/panel.ts';
import { bindingAt, Texts, textsOf } from '../../../src/ui/tour/texts.ts';
import { firstPage, type TourState } from '../../../src/ui/tour/tour-state.ts';
import { wrapLine } from '../../../src/ui/tour/wrap.ts';
import { type Line, lineWidth, span } from '../../../src/ui/view-model/line.ts';
import { keymap } from '../keymap.ts';
import { led, stranded } from './clusters.ts';

const placesIn = (text: string) => (text.match(/\{[^}]*\}/g) ?? []).sort();
const textOf = (line: Line) => line.map((one) => one.text).join('');
const others = languages.filter((one) => one !== 'en');

describe.each(others)('the texts in %s', (language) => {
  const texts = new Map(Object.entries(textsOf[language]));
  const english = Object.entries(textsOf.en);

  it('have the same entries as the English ones, in the same order', () => {
    expect([...texts.keys()]).toEqual(english.map(([name]) => name));
  });

  it.each(english)('%s has the same places to fill in', (name, text) => {
    expect([...new Set(placesIn(texts.get(name) ?? ''))]).toEqual([...new Set(placesIn(text))]);
  });
});

it('names only keys that exist', () => {
  const keys = Object.values(textsOf.en)
    .flatMap(placesIn)
    .filter((place) => place.startsWith('{key:'));
  expect(keys.filter((place) => bindingAt(place.slice(1, -1)) === null)).toEqual([]);
  expect(keys.length).toBeGreaterThan(lessons.length);
});

/** The longest values that a tour can have. */
const outcome = {
  ...{
    old: 'etcd1',
    new: 'etcd2',
    member: 'etcd3',
    before: '8211f1d0f64f3269',
    after: '91bc3c398fb3c146',
    term: '100',
  },
  ...{ gap: '1.2s', fresh: '10000', stale: '10000' },
};

describe.each(languages)('on a screen of 80 by 24, in %s,', (language) => {
  const texts = new Texts(language, keymap);
  const size = { width: 80, height: panelRows };
  const now = stranded(1, 0, 100);
  const pagesOf = (lesson: number): readonly TourState[] => {
    const page = { ...firstPage, lesson, begun: now, outcome };
    const answered = { ...page, page: 'question' } as const;
    return [
      page,
      { ...page, page: 'seen' },
      answered,
      { ...answered, answer: { text: 'etcd1', isRight: false } },
      { ...answered, answer: { text: 'etcd1', isRight: true } },
    ];
  };

  it.each([...lessons.map(({ name }) => name), 'end'])(
    'every page of %s fits, and has nothing left to fill in',
    (name) => {
      const at = lessons.findIndex((one) => one.name === name);
      for (const page of pagesOf(at < 0 ? lessons.length : at)) {
        const view = panelView(page, now, texts, size);
        const whole = panelView(page, now, texts, { ...size, height: 100 });
        const lines = (all: readonly Line[]) => all.map(textOf).filter((line) => line !== '');
        expect(lines(view.lines)).toEqual(lines(whole.lines));
        expect(view.lines.length).toBeLessThan(panelRows);
        for (const line of [view.title, ...view.lines]) expect(lineWidth(line)).toBeLessThanOrEqual(80);
        expect(lines(view.lines).join('\n')).not.toMatch(/…|[{}]/);
      }
    },
  );

  it('shows no placeholder while the reads are pending', () => {
    const lesson = lessons.findIndex(({ name }) => name === 'reads');
    const { lines } = panelView({ ...firstPage, lesson, page: 'seen', outcome: { member: 'etcd1' } }, now, texts, size);
    expect(lines.map(textOf).join('')).toMatch(/^etcd1[^…]+$/);
  });

  it('ends with a whole sentence where there is less room', () => {
    for (const page of lessons.flatMap((_, at) => pagesOf(at))) {
      const { lines } = panelView(page, now, texts, { width: 60, height: 7 });
      const next = lines.findIndex((line) => /^(?:▸ |a )/.test(textOf(line)));
      const last = lines
        .slice(0, next)
        .map(textOf)
        .findLast((line) => line !== '');
      expect(last ?? '.').toMatch(/[.?。？！]$/);
    }
  });

  it('keeps what to do next where there is less room', () => {
    const { lines } = panelView({ ...firstPage, begun: now }, led(0, 2), texts, { width: 60, height: 4 });
    expect(lines).toHaveLength(3);
    expect(textOf(lines.at(-1) ?? [])).toMatch(/m.*1/);
  });
});

describe('lines', () => {
  const wrapped = (text: string, width: number) => wrapLine([span(text)], width).map(textOf);

  it('end after a word, or after any Chinese character that no mark follows', () => {
    expect(wrapped('one two three', 8)).toEqual(['one two', 'three']);
    expect(wrapped('写入磁盘，并回复', 8)).toEqual(['写入磁', '盘，并回', '复']);
    expect(wrapped('成员（leader）在', 10)).toEqual(['成员', '（leader）', '在']);
    expect(wrapped('按 m，再按 1。', 6)).toEqual(['按 m，', '再按', '1。']);
  });

  it('are never too wide, keep their styles, and lose nothing but blanks', async () => {
    const character = fc.constantFrom(...'ab cd 写入，。（）★e👍🏽');
    const spans = fc.array(
      fc.record({ text: fc.string({ unit: character, maxLength: 12 }), style: fc.constantFrom('text', 'accent') }),
    );
    await fc.assert(
      fc.property(spans, fc.integer({ min: 40, max: 60 }), (line, width) => {
        const lines = wrapLine(line as Line, width);
        for (const one of lines) expect(lineWidth(one)).toBeLessThanOrEqual(width);
        const styled = (all: Line) =>
          all.flatMap(({ text, style }) => [...text.replaceAll(' ', '')].map((one) => `${one}${style}`));
        if (!lines.some((one) => textOf(one).includes('…'))) expect(styled(lines.flat())).toEqual(styled(line as Line));
      }),
    );
  });
});

it.each([
  [{ LC_ALL: 'zh_CN.UTF-8', LANG: 'en_US.UTF-8' }, 'zh'],
  [{ LC_ALL: '', LANG: 'zh_TW' }, 'zh'],
  [{ LC_MESSAGES: 'en_GB', LANG: 'zh_CN' }, 'en'],
  [{ LANG: 'de_DE.UTF-8' }, 'en'],
  [{ LANG: 'C' }, 'en'],
  [{}, 'en'],
])('takes the language from %j', (env, language) => {
  expect(languageOf(env)).toBe(language);
});

it.each(lessons.map((lesson, at) => [lesson.name, at] as const))(
  'the task of %s names its members during an election',
  (_, lesson) => {
    const begun = stranded(1, 0, 2);
    const processes = begun.processes.map((one) => ({
      ...one,
      member: one.member && { ...one.member, role: 'candidate' as const, leader: '0' },
    }));
    const { lines } = panelView({ ...firstPage, lesson, begun }, { ...begun, processes }, new Texts('en', keymap), {
      width: 100,
      height: 20,
    });
    expect(lines.map(textOf).join(' ')).not.toContain('…');
  },
);
