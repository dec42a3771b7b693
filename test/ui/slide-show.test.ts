import { expect, it } from 'vitest';
import { SlideShow } from '../../src/ui/slide-show.ts';
import { ManualClock } from '../support/manual-clock.ts';
import { calm, healed, leaderKilled } from './observations.ts';

function playing() {
  const clock = new ManualClock();
  const slides = [calm, leaderKilled, healed].map((observation, at) => ({
    sentence: `s${at}`,
    notes: [],
    observation,
  }));
  const show = new SlideShow('lesson', slides, clock);
  const { source } = show;
  return { clock, show, source, leave: source.subscribe(() => {}), shown: () => source.narration?.().sentence };
}

it('shows each slide for at least 3 s, and keeps the last', async () => {
  const { clock, source, shown } = playing();
  await clock.advance(3_000);
  expect([shown(), source.observation()]).toEqual(['s0', calm]);
  await clock.advance(1_000);
  expect([shown(), source.observation()]).toEqual(['s1', leaderKilled]);
  await clock.advance(60_000);
  expect([shown(), clock.timerCount]).toEqual(['s2', 0]);
});

it('stands still after a pause or a move, until it is played again', async () => {
  const { clock, show, shown } = playing();
  show.toggle();
  await clock.advance(60_000);
  expect(shown()).toBe('s0');
  show.move(Number.POSITIVE_INFINITY);
  show.move(-1);
  await clock.advance(60_000);
  expect(shown()).toBe('s1');
  show.toggle();
  await clock.advance(4_000);
  expect(shown()).toBe('s2');
});

it('leaves no timer when the dashboard closes', () => {
  const { clock, leave } = playing();
  leave();
  expect(clock.timerCount).toBe(0);
});
