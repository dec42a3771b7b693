/** The last slide of `chaos watch`: the verdict, with the story that `chaos run` prints for a failure. Pure. */
import type { Ending } from '../recording/slides.ts';
import { type ScenarioResult, spanOf } from '../result/result.ts';
import { causesOf } from './causes.ts';
import { failureStory, storyLines } from './failure-story.ts';

const titleDetailLengthMax = 160;

export function endingOf(result: ScenarioResult): Ending {
  const [cause] = causesOf(result);
  const story = failureStory(result);
  if (cause === undefined || story === null) {
    const verdict = cause === undefined ? 'has passed.' : `is inconclusive: ${cause.name}: ${cause.detail}`;
    return {
      sentence: `The scenario ${verdict}`,
      notes: ['Quit to end it, or go back to any step.'],
      violationMs: null,
    };
  }

  // Diagrams keep their columns, whereas notes are wrapped. A long detail must not push a diagram off the screen.
  const evidence = storyLines({ ...story, observed: [], others: [] }, result);
  const isDetailBelow = evidence.length > 0 || cause.detail.length > titleDetailLengthMax;
  return {
    sentence: `Failure: ${story.title}${isDetailBelow ? '' : `: ${cause.detail}`}`,
    evidence,
    notes: [...(isDetailBelow ? [cause.detail] : []), ...story.observed, ...story.others],
    violationMs: (cause.when ?? spanOf(cause.witness))?.toMs ?? null,
  };
}
