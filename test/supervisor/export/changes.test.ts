import { describe, expect, it } from 'vitest';
import { changeWarnings, membershipProblem } from '../../../src/supervisor/export/changes.ts';
import { engineNames, exportFormats, generate, isEngine } from '../../../src/supervisor/export/generate.ts';
import { type HandOver, handOver } from '../../../src/supervisor/export/hand-over.ts';
import { unit, usualHandOver } from './unit.ts';

const formats = [...exportFormats, ...engineNames];

function members(count: number, entry = 'etcd', by: 'flag' | 'variable' = 'variable') {
  const peers = Array.from({ length: count }, (_, at) => `${entry}${at + 1}=http://[::1]:238${at}`);
  const told =
    by === 'flag' ? { command: `etcd --initial-cluster '${peers}'` } : { env: { ETCD_INITIAL_CLUSTER: peers.join() } };
  return peers.map((_, at) => unit({ entry, instance: at + 1, command: 'etcd', ...told }));
}

function files(format: (typeof formats)[number], units: HandOver['units'], more: Partial<HandOver> = {}) {
  const made = isEngine(format)
    ? handOver(format, { ...usualHandOver, units, ...more })
    : generate(format, { name: 'shop', user: null, log: null, units });
  if (!made.ok) throw new Error(made.error.join('\n'));
  return 'files' in made.value ? made.value.files : made.value;
}

describe.each(formats)('a second export for %s', (format) => {
  const earlier = files(format, members(3));

  it.each([
    ['more members', members(5)],
    ['more members in a command line', members(5, 'etcd', 'flag')],
    ['fewer members', members(1)],
    ['other names', members(3, 'store')],
  ])('must not have %s', (_, units) => {
    expect(membershipProblem(earlier, files(format, units))).toContain('it would split in two');
  });

  it('may add entries and clusters', () => {
    const next = files(format, [...members(3, 'etcd', 'flag'), ...members(1, 'store'), unit({})]);
    expect([membershipProblem(earlier, next), changeWarnings(format, earlier, next)]).toEqual([null, []]);
  });

  it('says what stays of a cluster that it drops', () => {
    const next = files(format, [unit({})]);
    expect(membershipProblem(earlier, next)).toBeNull();
    const warnings = changeWarnings(format, earlier, next).join();
    expect(warnings).toContain('stay where they are');
    expect(warnings.includes('kubectl delete for the objects that were in shop-etcd.yaml')).toBe(
      format === 'kubernetes',
    );
  });
});

describe.each(engineNames)('the data of an export for %s', (engine) => {
  it.each<[Partial<HandOver>, Partial<HandOver>, string[]]>([
    [{}, { snapshot: 'AAAA' }, ['ignore --snapshot']],
    [{ snapshot: 'AAAA' }, { snapshot: 'BBBB' }, ['ignore --snapshot']],
    [{ snapshot: 'AAAA' }, { snapshot: 'AAAA' }, []],
    [{ etcdImage: 'etcd:v3.7.4' }, { etcdImage: 'etcd:v3.6.5' }, ['3.6 cannot take over from the 3.7']],
    [{ etcdImage: 'etcd:v3.5.1' }, { etcdImage: 'etcd:v3.7.4' }, ['3.7 cannot take over from the 3.5']],
    [{ etcdImage: 'etcd:v3.6.5' }, { etcdImage: 'etcd:v3.7.4' }, []],
  ])('with %j, and then with %j, get the warnings %j', (first, second, texts) => {
    const warnings = changeWarnings(engine, files(engine, members(3), first), files(engine, members(3), second));
    expect(warnings).toEqual(texts.map((text) => expect.stringContaining(text)));
  });
});
