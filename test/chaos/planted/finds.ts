/** Which scenario of this folder finds which planted bug of bugs.txt, and what the checkers call it: one of these. */
import type { FailureCode } from '../../../src/chaos/history/verdict.ts';

export const finds: readonly (readonly [bug: string, scenario: string, codes: readonly FailureCode[]])[] = [
  // The first shows in any run, however fast the machine is. CI tries only this one.
  ['watch-wrong-previous', 'keys', ['watch-wrong-previous']],
  ['stale-read', 'lag', ['stale-answer']],
  ['watch-drops-event', 'keys', ['watch-missing-event']],
  ['watch-repeats-event', 'keys', ['watch-repeated-event']],
  ['watch-reverses-events', 'keys', ['watch-order']],
  ['watch-splits-revision', 'keys', ['watch-split-revision']],
  // A watch also has to catch up if its client was slow.
  ['watch-skips-start', 'keys', ['watch-skipped-start', 'watch-missing-event']],
  ['watch-falls-silent', 'keys', ['watch-missing-event']],
  ['watch-exceeds-range', 'keys', ['watch-foreign-event']],
  ['progress-early', 'keys', ['watch-early-progress']],
  ['entry-applied-twice', 'keys', ['unwritten-value']],
  ['entry-dropped', 'keys', ['hash-differs']],
  ['revision-reused', 'keys', ['revision-reused']],
  ['txn-half-applied', 'keys', ['wrong-answer']],
  ['condition-ignored', 'keys', ['wrong-answer']],
  ['range-incomplete', 'keys', ['wrong-answer']],
  ['lease-ends-early', 'leases', ['lease-ended-early']],
  ['lease-never-ends', 'leases', ['lease-ended-late']],
  ['lock-shared', 'locks', ['lock-shared']],
  ['compaction-loses-key', 'compaction', ['write-lost']],
  ['entry-applied-again', 'restart', ['hash-differs']],
  ['ack-before-sync', 'power-loss', ['revision-reused', 'stale-answer', 'wrong-answer']],
];
