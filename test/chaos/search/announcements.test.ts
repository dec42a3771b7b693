import { expect, it } from 'vitest';
import { Announcements } from '../../../src/chaos/search/announcements.ts';
import { progressLine } from '../../../src/chaos/search/progress.ts';
import { crashFix, findingOf } from './findings-so-far.ts';

it('a thing to fix gets one line with its title, however many triggers and confirmations follow', () => {
  const log = new Announcements();
  const findings = [
    findingOf('a.yaml', { fix: crashFix, repeated: false }),
    findingOf('b.yaml', { fix: crashFix }),
    findingOf('a.yaml', { fix: crashFix }),
    findingOf('c.yaml'),
    findingOf('c.yaml'),
  ];
  expect(findings.flatMap((finding) => log.found(finding) ?? [])).toEqual([
    '✗ worker crashes when a call fails  a.yaml',
    '✗ page stays down after c.yaml  c.yaml',
  ]);
});

it('an item that was not confirmed gets a second line when another trigger confirms it', () => {
  const log = new Announcements();
  expect(log.found(findingOf('a.yaml', { fix: crashFix, outcome: 'inconclusive' }))).toMatch(
    /^\? not confirmed: worker/,
  );
  expect(log.found(findingOf('b.yaml', { fix: crashFix }))).toMatch(/^✗ worker/);
});

it('a scenario that a line has named is not removed silently, and its name can be used again', () => {
  const log = new Announcements();
  log.found(findingOf('a.yaml'));
  expect(log.withdrawn(findingOf('b.yaml'), 'why')).toBeNull();
  expect(log.withdrawn(findingOf('a.yaml'), 'why')).toBe('removed a.yaml: why');
  expect(log.found(findingOf('a.yaml'))).not.toBeNull();
});

it('the progress has the trials, the things to fix and the time that is left', () => {
  const extent = { planned: 38, tried: 8, essential: 11, essentialTried: 7 };
  const findings = ['a', 'b'].map((file) => findingOf(file, { fix: crashFix }));
  expect(progressLine({ elapsedMs: 65_100, leftMs: 534_900, extent, findings, running: [] })).toBe(
    '1m5s: 8 of 38 trials tried, including 7 of the 11 that a pass requires; 1 thing to fix; at most 8m55s left …',
  );
});
