/** What the tour says on the screen. Pure. */
import type { Observation } from '../../supervisor/observe/model.ts';
import { titleLine } from '../view-model/chrome.ts';
import { type Line, span } from '../view-model/line.ts';
import { type Lesson, lessons, valuesOf } from './lessons.ts';
import type { Texts } from './texts.ts';
import { lessonOf, type TourState } from './tour-state.ts';
import { wrapLine } from './wrap.ts';

export interface PanelView {
  readonly title: Line;
  readonly lines: readonly Line[];
}

/** The rows of the panel on a screen of 24: its title, and seven for the longest page. */
export const panelRows = 8;
/** Longer lines are hard to read. */
const textWidthMax = 100;

export function panelView(
  tour: TourState,
  now: Observation,
  texts: Texts,
  { width, height }: { readonly width: number; readonly height: number },
): PanelView {
  const lesson = lessonOf(tour);
  const page =
    lesson === null ? { text: texts.line('end.text'), choices: [], tail: [] } : pageOf(lesson, tour, now, texts);
  const wrap = (line: Line) => wrapLine(line, Math.min(width, textWidthMax));
  const tail = [...page.choices, ...page.tail.flatMap(wrap)];
  // On a small screen, what to do next is more important than why.
  const room = Math.max(0, height - 1 - tail.length);
  const text =
    sentencesOf(page.text)
      .map(wrap)
      .findLast((lines) => lines.length <= room) ?? [];
  const gap: readonly Line[] = text.length < room ? [[]] : [];
  const title = texts.text('tour.title', {
    number: String(Math.min(tour.lesson + 1, lessons.length)),
    count: String(lessons.length),
    lesson: texts.text(lesson === null ? 'end.title' : `${lesson.name}.title`),
  });
  return { title: titleLine(title, texts.line('tour.keys'), width, false), lines: [...text, ...gap, ...tail] };
}

/** Returns the first sentence of a text, the first two, and so on. */
function sentencesOf(text: Line): readonly Line[] {
  const all = text.map((one) => one.text).join('');
  const ends = [...all.matchAll(/[.?!](?= )|[。？！]|$/g)].map(({ 0: mark, index }) => index + mark.length);
  return ends.map((end) => {
    let at = 0;
    return text.flatMap((one) => {
      const shown = one.text.slice(0, Math.max(0, end - at));
      at += one.text.length;
      return shown === '' ? [] : [{ ...one, text: shown }];
    });
  });
}

interface Page {
  readonly text: Line;
  readonly choices: readonly Line[];
  readonly tail: readonly Line[];
}

function pageOf(lesson: Lesson, { page, begun, outcome, answer }: TourState, now: Observation, texts: Texts): Page {
  const { name } = lesson;
  // During an election, `now` has no leader to name.
  const values = {
    linearizable: texts.text('reads.none'),
    ...(begun && valuesOf(begun)),
    ...valuesOf(now),
    ...outcome,
  };
  switch (page) {
    case 'task': {
      if (begun === null) return { text: texts.line('tour.prepares'), choices: [], tail: [] };
      const action = pointed(texts.line(`${name}.action`, values));
      return { text: texts.line(`${name}.task`, values), choices: [], tail: [action] };
    }
    case 'seen':
      if (name === 'reads' && !('fresh' in outcome))
        return { text: texts.line('reads.pending', values), choices: [], tail: [] };
      return { text: texts.line(`${name}.seen`, values), choices: [], tail: [pointed(texts.line('tour.goes-on'))] };
    case 'question': {
      const choices = [
        lesson.choices(now).flatMap((choice, at) => [span(`${'abc'[at]} `, 'accent'), span(`${choice}    `, 'title')]),
      ];
      const text = texts.line(`${name}.question`, values);
      if (answer === null) return { text, choices, tail: [pointed(texts.line('tour.choose'))] };
      const verdict = texts.line(answer.isRight ? 'tour.right' : 'tour.wrong', { answer: answer.text });
      if (!answer.isRight) return { text, choices, tail: [verdict] };
      const because = [...verdict, span(' '), ...texts.line(`${name}.because`, values)];
      return { text, choices, tail: [because, pointed(texts.line('tour.next'))] };
    }
  }
}

/** Marks the line that says what to do next. */
function pointed(line: Line): Line {
  return [span('▸ ', 'accent'), ...line];
}
