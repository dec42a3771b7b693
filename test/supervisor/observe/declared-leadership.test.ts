import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { Claims } from '../../../src/supervisor/observe/claims.ts';
import { eventText } from '../../../src/supervisor/observe/event-text.ts';
import type { FaultFacts } from '../../../src/supervisor/observe/model.ts';
import { RunEvents } from '../../../src/supervisor/observe/run-events.ts';
import { cutLinks } from '../../support/faults/fault-links.ts';

/** A cluster in which everything takes 100 ms. */
function cluster(members = ['a', 'b', 'c'], learners: readonly string[] = []) {
  const events = new RunEvents(() => {});
  events.declare(new Map([['db', members]]), learners);
  let nowMs = 0;
  const report =
    (leads: boolean) =>
    (process: string, term: number | null = null) => {
      nowMs += 100;
      events.addSample({ process, cluster: 'db', leads, term, askedMs: nowMs - 10, heardMs: nowMs }, nowMs);
    };
  return {
    leads: report(true),
    follows: report(false),
    ends: (process: string) => {
      nowMs += 100;
      events.forget(process, nowMs);
    },
    isolate(name: string, changes: Partial<FaultFacts> = {}) {
      nowMs += 100;
      const links = cutLinks(...members.filter((one) => one !== name).map((one) => `${name}>${one}`));
      const times = { injectedMs: nowMs, effectiveMs: null, healsMs: null, delayMs: null };
      const fault = {
        id: 'f1',
        type: 'partition',
        command: '',
        text: '',
        targets: [name],
        links,
        ...times,
        ...changes,
      };
      events.addFault({ type: 'fault-injected', atMs: nowMs, fault });
      events.addFault({ type: 'fault-effective', atMs: nowMs, id: 'f1', afterMs: 0 });
    },
    heal: () => events.addFault({ type: 'fault-healed', atMs: nowMs, id: 'f1', command: '' }),
    facts: () => events.clusters[0],
    story: () => events.all.filter((event) => 'cluster' in event).map(eventText),
  };
}

describe('who leads a declared cluster', () => {
  it('does not give the lead back to an old primary that restarts, and shows both', () => {
    const db = cluster();
    db.leads('a');
    db.ends('a');
    for (const name of ['b', 'a', 'b', 'a']) db.leads(name);
    expect(db.facts()).toEqual({ name: 'db', leader: 'b', rivals: ['a', 'b'] });
    db.follows('a');
    expect(db.story()).toEqual([
      'a leads',
      'a does not lead any more',
      'b leads in place of a, after 100 ms without a leader',
      'a and b both claim to lead',
      'db no longer has two leaders, after 100 ms',
    ]);
  });

  it('sees no two leaders in a handover whose answers cross', () => {
    const db = cluster();
    for (const name of ['a', 'a', 'b', 'b', 'b']) db.leads(name);
    db.follows('a');
    expect(db.story()).toEqual(['a leads', 'b leads in place of a, at once']);
  });

  it('has no leader while the only claimant is cut off from a majority', () => {
    const db = cluster();
    db.leads('a');
    db.isolate('a');
    db.leads('a');
    expect(db.facts()?.leader).toBeNull();
    db.heal();
    db.leads('a');
    expect(db.story().at(-1)).toBe('a leads again, after 200 ms without a leader');
  });

  it('keeps a leader whose links only flap', () => {
    const db = cluster();
    db.leads('a');
    db.isolate('a', { isFlapping: true });
    expect(db.facts()?.leader).toBe('a');
  });

  it('lets the other of two members take over after a cut, and keep the lead', () => {
    const db = cluster(['a', 'b']);
    db.leads('a');
    db.isolate('a');
    for (const name of ['a', 'b', 'a', 'b', 'a']) db.leads(name);
    expect(db.story().slice(1)).toEqual([
      'b leads in place of a, after 200 ms without a leader',
      'a and b both claim to lead',
    ]);
  });

  it('follows the terms, and begins anew when nobody knows the last one', () => {
    const db = cluster();
    db.leads('a', 4);
    db.leads('b', 5);
    db.follows('c', 5);
    db.ends('b');
    db.leads('a', 4);
    expect(db.facts()?.leader).toBeNull();
    db.ends('a');
    db.ends('c');
    db.leads('c', 1);
    db.leads('c', 2);
    expect(db.story().slice(-2)).toEqual([
      'c leads in term 1 in place of b, after 400 ms without a leader',
      'c leads again in term 2, at once',
    ]);
  });
});

it('never finds two leaders if the lead has only moved, however late the answers are', async () => {
  const questions = fc.array(fc.tuple(fc.nat(50), fc.nat(50), fc.nat(50)), { maxLength: 12 });
  await fc.assert(
    fc.property(fc.nat(400), questions, questions, (movedMs, ofA, ofB) => {
      const samples = [ofA, ofB].flatMap((own, index) => {
        let nowMs = 0;
        return own.map(([pauseMs, thereMs, backMs]) => {
          const askedMs = nowMs + pauseMs;
          nowMs = askedMs + thereMs + backMs;
          const leads = askedMs + thereMs < movedMs === (index === 0);
          return { process: `p${index}`, cluster: 'db', leads, term: null, askedMs, heardMs: nowMs };
        });
      });
      const claims = new Claims();
      for (const sample of samples.sort((a, b) => a.heardMs - b.heardMs)) {
        claims.add(sample);
        expect(claims.rivalsOf('db')).toEqual([]);
      }
    }),
  );
});

it.each([
  [['b', 'c'], null],
  [['b', 'd', 'e'], 'a'],
])('beside the learners d and e, a leader that is cut off from %j leaves the leader %s', (away, leader) => {
  const db = cluster(['a', 'b', 'c', 'd', 'e'], ['d', 'e']);
  db.leads('a', 1);
  db.isolate('a', { links: cutLinks(...away.map((name) => `a>${name}`)) });
  expect(db.facts()?.leader).toBe(leader);
});
