import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { PendingLine } from '../../../src/supervisor/output/pending-line.ts';

let heard: string[];
let line: PendingLine;
beforeEach(() => {
  vi.useFakeTimers();
  heard = [];
  const note = (event: string) => () => heard.push(event);
  line = new PendingLine({ onCounts: note('counts'), onRests: note('rests'), onFinished: note('finished') });
});
afterEach(() => vi.useRealTimers());

it('reports nothing of a flood whose chunks end within lines', () => {
  for (let chunk = 0; chunk < 100; chunk++) {
    line.finished();
    line.grown();
    vi.advanceTimersByTime(30);
  }
  line.finished();
  vi.runAllTimers();
  expect(heard).toEqual([]);
});

it('counts a line that keeps growing, and lets it rest only when it has stopped', () => {
  for (let dot = 0; dot < 100; dot++) {
    line.grown();
    vi.advanceTimersByTime(30);
  }
  expect(new Set(heard)).toEqual(new Set(['counts']));
  vi.runAllTimers();
  line.finished();
  expect(heard.filter((event) => event !== 'counts')).toEqual(['rests', 'finished']);
});
