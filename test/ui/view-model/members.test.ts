import { describe, expect, it } from 'vitest';
import {
  ageText,
  bytesText,
  clockMsText,
  clockText,
  countText,
  elapsedText,
  latencyText,
  sparkline,
} from '../../../src/supervisor/observe/format.ts';
import type { ProcessFacts } from '../../../src/supervisor/observe/model.ts';
import { clip, type Line, lineWidth, shortName } from '../../../src/ui/view-model/line.ts';
import { linksView } from '../../../src/ui/view-model/links.ts';
import { membersView } from '../../../src/ui/view-model/members.ts';
import { fuzzyFilter, fuzzyScore } from '../../../src/ui/view-model/palette.ts';
import { reachOf, roleView } from '../../../src/ui/view-model/roles.ts';
import { calm, facts, leaderCutOff, leaderKilled, links, member, noQuorum } from '../observations.ts';

const text = (line: Line | null) => line?.map((one) => one.text).join('') ?? '';

describe('the table of members', () => {
  it('drops the least important columns first as it gets narrower', () => {
    const titles = (width: number) =>
      text(membersView(calm, 'etcd1', width, 9).header)
        .trim()
        .split(/\s+/);
    expect(titles(200)).toEqual(
      'NAME ROLE TERM INDEX APPLIED LAG COMMIT/S DB/IN USE SYNC99 ELECTION TIMER HEALTH CPU RSS UP STARTS PID ENDPOINT VERSION'.split(
        ' ',
      ),
    );
    expect(titles(60)).toEqual(['NAME', 'ROLE', 'TERM', 'INDEX', 'LAG']);
    expect(titles(26)).toEqual(['NAME', 'ROLE', 'TERM']);
  });

  it.each([10, 20, 40, 60, 80, 120, 200])('at %i columns is no wider', (width) => {
    const { header, rows } = membersView(leaderCutOff, 'etcd2', width, 9);
    for (const row of [header ?? [], ...rows]) expect(lineWidth(row)).toBeLessThanOrEqual(width);
  });

  it('shows a proxy as one, with its address', () => {
    const processes = [facts(1, { member: null, proxy: '127.0.0.1:23790' })];
    expect(text(membersView({ ...calm, processes }, null, 200, 9).rows[0] ?? [])).toMatch(
      /● proxy .* 127\.0\.0\.1:23790/,
    );
  });

  it('says how soon a follower campaigns, unless it stands still', () => {
    const row = (changes: Partial<ProcessFacts>) => {
      const processes = [facts(1, { member: { ...member(1), heardMs: 700, campaignInMs: 600 }, ...changes })];
      return text(membersView({ ...calm, processes }, null, 200, 9).rows[0] ?? []);
    };
    expect(row({})).toContain(' 0.7s of 1.3s ');
    expect(row({ state: 'paused' })).not.toContain('0.7s');
  });

  it.each([60, 80])('keeps its columns where they are at %i columns, whatever happens to members', (width) => {
    const headers = [calm, leaderKilled, leaderCutOff, noQuorum].map((one) =>
      text(membersView(one, null, width, 9).header),
    );
    expect(new Set(headers).size).toBe(1);
  });

  it('measures nothing while a member stands still', () => {
    const paused = { ...calm, processes: [facts(1, { state: 'paused' })] };
    const { header, rows } = membersView(paused, null, 200, 9);
    for (const title of ['COMMIT/S', 'SYNC99']) {
      const end = text(header).indexOf(title) + title.length;
      expect(text(rows[0] ?? []).slice(end - 2, end)).toBe(' -');
    }
  });

  it('tells a failed health check from one that has timed out', () => {
    const health = (clientError: string | null) => {
      const processes = [facts(1, { member: member(1, { healthMs: null, clientError }) })];
      const { header, rows } = membersView({ ...calm, processes }, null, 200, 9);
      const end = text(header).indexOf('HEALTH') + 'HEALTH'.length;
      return text(rows[0] ?? [])
        .slice(end - 6, end)
        .trim();
    };
    expect(health('connection refused')).toBe('failed');
    expect(health('no answer within 1 s')).toBe('>1s');
    expect(health(null)).toBe('-');
  });

  it('keeps its columns where they are as time goes by and figures grow', () => {
    const header = (changes: Partial<ProcessFacts>) => {
      const processes = calm.processes.map((one) => ({ ...one, ...changes }));
      return text(membersView({ ...calm, processes }, null, 200, 9).header);
    };
    const young = header({ startedMs: calm.atMs - 3_000, cpu: 0.01, rssBytes: 2 ** 20, pid: 7 });
    expect(header({ startedMs: calm.atMs - 86_000_000, cpu: 1.2, rssBytes: 2 ** 29, pid: 4_194_304 })).toBe(young);
  });

  it('shows the selected process whatever the height', () => {
    const many = { ...calm, processes: Array.from({ length: 50 }, (_, index) => facts(3, { name: `web.${index}` })) };
    const view = membersView(many, 'web.40', 80, 5);
    expect(view.rows).toHaveLength(4);
    expect(view.rows.map(text).join()).toContain('▸ web.40');
    expect(membersView(many, 'web.40', 80, 1).rows.map(text).join()).toContain('▸ web.40');
  });

  it('always shows who has failed', () => {
    const processes = Array.from({ length: 50 }, (_, index) =>
      facts(3, { name: `web.${index}`, ...(index === 30 && { state: 'stopped', exit: { code: 3, signal: null } }) }),
    );
    const view = membersView({ ...calm, processes }, 'web.2', 80, 5);
    expect(view.rows.map((row) => text(row).trim().split(/ +/).slice(0, 2).join(' '))).toEqual([
      'web.0 ●',
      'web.1 ●',
      '▸ web.2',
      'web.30 ✗',
    ]);
    expect(view.shown).toEqual([0, 1, 2, 30]);
  });

  it('shows plain columns where nothing is an etcd', () => {
    const plain = { ...calm, processes: [facts(3)] };
    expect(
      text(membersView(plain, 'web', 200, 5).header)
        .trim()
        .split(/\s+/),
    ).toEqual('NAME STATE CPU RSS UP STARTS PID ENDPOINT'.split(' '));
  });

  it('tells processes with long names apart', () => {
    const processes = [1, 2].map((at) => facts(3, { name: `service-with-quite-a-long-name-${at}` }));
    const { rows } = membersView({ ...calm, processes }, null, 80, 9);
    expect(rows.map((row) => text(row).split(/ +/)[1])).toEqual(['service-w…ong-name-1', 'service-w…ong-name-2']);
  });

  it('lets no control character of a name through', () => {
    const evil = { ...calm, processes: [facts(3, { name: 'a\x1b[2Jb' })] };
    expect(text(membersView(evil, null, 80, 5).rows[0] ?? [])).toContain('a·[2Jb');
  });
});

describe('a role', () => {
  const role = (changes: Partial<ProcessFacts>) => {
    const { badge, text } = roleView(facts(0, changes), 'whole');
    return `${badge} ${text}`;
  };
  it.each<[Partial<ProcessFacts>, string]>([
    [{ member: member(0, { role: 'leader' }) }, '★ leader'],
    [{ member: member(0, { role: 'follower' }) }, '● follower'],
    [{ member: member(0, { role: 'follower', leader: '0' }) }, '∘ no leader'],
    [{ member: member(0, { role: 'candidate' }) }, '▲ candidate'],
    [{ member: member(0, { role: 'pre-candidate' }) }, '△ pre-candidate'],
    [{ member: member(0, { role: 'learner' }) }, '◇ learner'],
    [{ member: member(0, { role: null }) }, '… starting'],
    [{ state: 'paused' }, '‖ paused'],
    [{ state: 'waiting' }, '… waiting'],
    [{ state: 'stopping' }, '▪ stopping'],
    [{ state: 'stopped', exit: null }, '○ not started'],
    [{ state: 'stopped', idle: 'done', exit: { code: 0, signal: null } }, '✓ done'],
    [{ state: 'stopped', exit: { code: 0, signal: null } }, '○ down, exit 0'],
    [{ state: 'stopped', exit: { code: 3, signal: null } }, '✗ down, exit 3'],
    [{ state: 'stopped', exit: { code: null, signal: 'SIGKILL' } }, '✗ down, SIGKILL'],
    [{ member: null, ready: false }, '● running, not ready'],
  ])('%#: %s', (changes, expected) => {
    expect(role(changes)).toBe(expected);
  });

  it.each<[Partial<ProcessFacts['member']>, string]>([
    [{ role: 'leader' }, '★ leader, cut off'],
    [{ role: 'follower', leader: '0' }, '∘ no leader, cut off'],
    [{ role: 'pre-candidate' }, '△ pre-candidate, cut off'],
    [{ role: 'candidate' }, '▲ candidate, cut off'],
  ])('of a member that is cut off keeps its word and its sign: %j', (changes, expected) => {
    const { badge, text } = roleView(facts(0, { member: member(0, changes ?? {}) }), 'cut-off');
    expect(`${badge} ${text}`).toBe(expected);
  });

  it('says who is cut off, by the faults upon links', () => {
    expect(['etcd1', 'etcd2', 'etcd3'].map((name) => reachOf(name, leaderCutOff))).toEqual([
      'partly',
      'cut-off',
      'partly',
    ]);
    expect(reachOf('etcd1', calm)).toBe('whole');
    expect(reachOf('etcd1', leaderKilled)).toBe('whole');
  });
});

describe('links', () => {
  const size = { width: 80, height: 10 };
  it('show the round trip, and what is down', () => {
    const lines = linksView(leaderKilled, size).lines.map(text);
    expect(lines[1]).toMatch(/^etcd1 +· +✗ down +✗ down/);
    expect(lines[2]).toMatch(/^etcd2 +✗ down +· +● 1\.6ms/);
  });

  it('show the fault upon each direction, and when it took effect', () => {
    const lines = linksView(leaderCutOff, size).lines.map(text);
    expect(lines[1]).toMatch(/≠ cut by f2/);
    expect(lines[4]).toBe('≠f2 etcd2 is cut off from etcd1, etcd3  10s, effective after 9.0ms');
  });

  it('say all of a fault in two rows where one is too narrow for it', () => {
    const lines = linksView(leaderCutOff, { width: 50, height: 7 }).lines.map(text);
    expect(lines.slice(4)).toEqual(['≠f2 etcd2 is cut off from etcd1, etcd3', '    10s, effective after 9.0ms']);
    expect(linksView(leaderCutOff, { width: 50, height: 5 }).lines).toHaveLength(5);
  });

  it('tell a delay and a loss from a cut', () => {
    const fault = leaderCutOff.faults[0];
    if (fault === undefined) throw new Error('the fault is missing');
    const faults = [
      { ...fault, id: 'f5', type: 'delay', delayMs: 100, links: [] },
      { ...fault, id: 'f6', type: 'loss', links: [] },
    ];
    const one = links((from, to) => (from === 'etcd1' && to === 'etcd2' ? { faults: ['f5', 'f6'] } : {}));
    const lines = linksView({ ...calm, links: one, faults }, size).lines.map(text);
    expect(lines[1]).toMatch(/● 101ms ~f5 %f6/);
    expect(lines[2]).not.toMatch(/f5/);
  });

  it('fit five members into 60 columns', () => {
    const five = {
      ...calm,
      processes: [0, 1, 2, 3, 4].map((index) => facts(0, { name: `member-${index}` })),
      links: [],
    };
    for (const line of linksView(five, { width: 60, height: 9 }).lines) expect(lineWidth(line)).toBeLessThanOrEqual(60);
  });
});

describe('numbers', () => {
  it('are short', () => {
    expect([0, 999, 1_024, 25_300_000, 3 * 2 ** 30].map(bytesText)).toEqual(['0B', '999B', '1.0K', '24M', '3.0G']);
    expect([0.04, 9.96, 58, 1_230].map(latencyText)).toEqual(['0.0ms', '10ms', '58ms', '1.2s']);
    expect([0, 61_000, 3_725_000, 180_000_000].map(elapsedText)).toEqual(['0s', '1m01s', '1h02m', '2d02h']);
    expect([59_000, 599_000, 754_000, 3_725_000, 50_000_000, 1e9].map(ageText)).toEqual([
      '59s',
      '9m59s',
      '12m',
      '1h02m',
      '13h',
      '11d',
    ]);
    expect([7, 9_999, 12_345, 4_500_000].map(countText)).toEqual(['7', '9999', '12k', '4.5M']);
  });

  it('say the time of day where the user is', () => {
    const ms = Date.UTC(2026, 10, 22, 23, 30, 5) + 78;
    expect(clockText(ms, 0)).toBe('23:30:05');
    expect(clockText(ms, 60)).toBe('00:30:05');
    expect(clockText(ms, -90)).toBe('22:00:05');
    expect(clockMsText(ms, 0)).toBe('23:30:05.078');
  });

  it('make a sparkline whose highest bar is the largest sample', () => {
    expect(sparkline([0, 10, 20, 40], 6)).toBe('  ▁▃▅█');
    expect(sparkline([0, 1, 0], 3)).toBe('▁▂▁');
    expect(sparkline([0, 0, 0], 2)).toBe('▁▁');
  });
});

describe('text', () => {
  it('is cut with an ellipsis within the columns', () => {
    expect(clip('abcdef', 4)).toBe('abc…');
    expect(clip('漢字漢字', 5)).toBe('漢字…');
    expect(clip('abc', 3)).toBe('abc');
    expect(clip('abc', 0)).toBe('');
    expect([1, 2, 4, 9].map((width) => shortName('web-worker-1', width))).toEqual(['…', '…1', 'w…-1', 'web-…er-1']);
    expect(shortName('漢字漢字', 6)).toBe('漢…字');
  });

  it('is found by some of its letters, the best first', () => {
    expect(fuzzyScore('xyz', 'kill etcd1')).toBeNull();
    expect(fuzzyFilter('ke1', ['kill web', 'kill etcd1', 'keep'], (one) => one)).toEqual(['kill etcd1']);
    expect(fuzzyFilter('heal', ['the all', 'heal f1', 'h e a l'], (one) => one)[0]).toBe('heal f1');
    expect(fuzzyFilter('', ['b', 'a'], (one) => one)).toEqual(['b', 'a']);
  });
});

it('a leader does not seem to lag behind a follower that has reported later', () => {
  const at = (raftIndex: number) => ({ term: 3, raftIndex, appliedIndex: raftIndex });
  const processes = [
    facts(1, { member: member(1, { role: 'leader', ...at(500) }) }),
    facts(2, { member: member(2, { role: 'follower', ...at(512) }) }),
    facts(3, { member: member(3, { role: 'follower', ...at(900), term: 4 }) }),
  ];
  expect(text(membersView({ ...calm, processes }, null, 200, 9).rows[0] ?? null)).toMatch(/leader +3 +512 +512 /);
});

it.each([
  ['a shorter log', 4, 2, '0', true],
  ['a longer log of an earlier term', 9, 1, '0', true],
  ['an equal log', 5, 2, '0', false],
  ['a leader again', 4, 2, 'a1', false],
])('shows "older log" only while it is true, for a candidate with %s', (_, lastIndex, term, leader, isShown) => {
  const candidate = member(1, { leader, log: { lastIndex, terms: [{ index: 1, term }] } });
  const refusal = { candidate: candidate.memberId ?? '', isPreVote: true, reason: 'log' } as const;
  const voter = member(0, { vote: '0', refusal, log: { lastIndex: 5, terms: [{ index: 1, term: 2 }] } });
  const processes = [facts(0, { member: voter }), facts(1, { member: candidate })];

  const [row = null] = membersView({ ...calm, processes }, null, 80, 9, 'votes').rows;
  expect(text(row).includes('older log')).toBe(isShown);
});

it.each([
  [35, '50'],
  [80, '5'],
  [85, '0'],
])('a member at index %i of 85 has a lag of %s, after a sample of 43', (raftIndex, lag) => {
  const processes = [
    facts(0, { member: member(0, { raftIndex, lag: [43] }) }),
    facts(1, { member: member(1, { raftIndex: 85 }) }),
    // It keeps up, but has reported earlier than the others.
    facts(2, { member: member(2, { raftIndex: 80, lag: [0] }) }),
    facts(0, { name: 'other', member: member(0, { raftIndex: 500, clusterId: 'another' }) }),
  ];
  const rows = membersView({ ...calm, processes }, 'etcd1', 60, 9).rows.map(text);
  expect(rows.map((row) => row.trim().split(' ').at(-1))).toEqual([lag, '0', '0', '0']);
});
