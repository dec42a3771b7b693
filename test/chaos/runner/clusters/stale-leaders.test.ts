import { expect, it } from 'vitest';
import { StaleLeaders } from '../../../../src/chaos/runner/clusters/stale-leaders.ts';

/** Each event takes 10 ms: `a leads 3`, `a follows 2`, `a exits`, `write` or `wipe`. */
function violationOf(events: string): string | undefined {
  const stale = new StaleLeaders();
  for (const [at, event] of events.split(', ').entries()) {
    const [process = '', verb, term] = event.split(' ');
    const fromMs = 10 * at + 1;
    const toMs = fromMs + 8;

    if (process === 'write') stale.onWritten({ fromMs, toMs });
    else if (process === 'wipe') stale.forget();
    else if (verb === 'exits') stale.onExited(process, fromMs);
    else
      stale.onSample({
        process,
        cluster: 'kv',
        leads: verb === 'leads',
        term: Number(term),
        askedMs: fromMs,
        heardMs: toMs,
      });
  }
  return stale.violation?.detail;
}

it.each([
  ['it was in a lower term after the write', 'a leads 5, write, b follows 2, b leads 3'],
  ['it has lost its term in a restart', 'a leads 5, b follows 5, write, b exits, b leads 3'],
  ['it was behind, and campaigned after its restart', 'b follows 2, a leads 5, write, b exits, b follows 2, b leads 3'],
])('a leader of term 3 fails after a write in term 5 if %s', (_, events) => {
  expect(violationOf(events)).toContain('b was elected in term 3 after a write had been acknowledged in term 5');
});

it.each([
  ['its votes may have been granted before the write', 'b follows 2, a leads 5, write, b leads 3'],
  ['it has not heard of its successor', 'b leads 3, a leads 5, write, b leads 3'],
  ['no write was acknowledged', 'a leads 5, b follows 2, b leads 3'],
  ['the write was sent before term 5 had a leader', 'write, a leads 5, b follows 2, b leads 3'],
  ['it goes on leading after a restart', 'b leads 3, a leads 5, write, b exits, b follows 0, b leads 3'],
  ['it may have led before its restart', 'b follows 2, a leads 5, write, b exits, b follows 0, b leads 3'],
  ['a member has lost its data', 'a leads 5, write, wipe, b follows 2, b leads 3'],
])('a leader of term 3 passes although term 5 has a leader, if %s', (_, events) => {
  expect(violationOf(events)).toBeUndefined();
});
