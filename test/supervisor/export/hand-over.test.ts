import { describe, expect, it } from 'vitest';
import type { Unit } from '../../../src/supervisor/export/application.ts';
import { containersOf } from '../../../src/supervisor/export/containers.ts';
import { engineNames } from '../../../src/supervisor/export/generate.ts';
import { type HandOver, handOver } from '../../../src/supervisor/export/hand-over.ts';
import { defaultRestart } from '../../../src/supervisor/process/restart-policy.ts';
import { unit, usualHandOver } from './unit.ts';

function containers(...parts: Partial<Unit>[]) {
  const made = containersOf(parts.map(unit), '/srv/app');
  if (!made.ok) throw new Error(made.error.join('\n'));
  return made.value;
}

function exported(engine: (typeof engineNames)[number], parts: Partial<Unit>[], more: Partial<HandOver> = {}) {
  const made = handOver(engine, { ...usualHandOver, units: parts.map(unit), ...more });
  if (!made.ok) throw new Error(made.error.join('\n'));
  return made.value;
}

it.each([
  ['node web.js', 'exec node web.js'],
  ['A=1 B=$C node web.js # ; x', 'A=1 B=$C exec node web.js # ; x'],
  ['./migrate && echo "a;b"; ./web', './migrate && echo "a;b"; exec ./web'],
  ['exec ./web', 'exec ./web'],
  ['./web | tee log', null],
  ['./a & ./b', null],
  ['while :; do ./web; done', null],
  ['A="x y" ./web', null],
])('lets the stop signal reach the program of %s, or warns', (command, script) => {
  const { services, warnings } = containers({ command });
  expect(services[0]?.script).toBe(script ?? command);
  expect(warnings).toEqual(script === null ? [expect.stringContaining('only its shell')] : []);
});

it('makes one cluster of members that name their peers, and drops the places of this machine', () => {
  const member = (number: number) => ({
    entry: `etcd${number}`,
    command: `bin/etcd --name infra${number} --data-dir=d --initial-cluster 'a=http://x:1,b=http://x:2' --enable-pprof --max-txn-ops 9`,
    env: { ETCD_LISTEN_PEER_URLS: `http://x:${number}`, ETCD_LOG_LEVEL: 'warn', PASSWORD: 'p' },
  });
  const web = { command: './web', dependsOn: [1, 2].map((n) => ({ entry: `etcd${n}`, instance: 1, finishes: false })) };
  const { clusters, services, warnings } = containers(member(1), member(2), web);
  expect(clusters).toMatchObject([{ name: 'etcd', replicas: 2, flags: ['--enable-pprof', '--max-txn-ops', '9'] }]);
  expect(clusters[0]?.env).toEqual({ ETCD_LOG_LEVEL: 'warn' });
  expect(services[0]?.dependsOn).toEqual(['etcd']);
  expect(warnings).toEqual([]);
});

describe.each(engineNames)('%s', (engine) => {
  it('keeps the values of env files in files that only their owner reads', () => {
    const { files } = exported(engine, [{ env: { TOKEN: 's3cret', MODE: 'fast' }, fromEnvFiles: ['TOKEN'] }]);
    const withValue = files.filter(({ text }) => text.includes('s3cret') || text.includes(btoa('s3cret')));
    expect(withValue.map(({ isSecret }) => isSecret)).toEqual([true]);
  });

  it('sets CLUSTERCTL_STATE_DIR even if no command names it', () => {
    const { files } = exported(engine, [{}]);
    expect(files.map(({ text }) => text).join()).toContain('CLUSTERCTL_STATE_DIR');
  });

  it('fills in the addresses that the variables of an entry mention', () => {
    const { files } = exported(engine, [
      { entry: 'etcd', command: 'etcd' },
      { env: { STORE: 'at $CLUSTERCTL_ENDPOINTS' }, templates: { STORE: 'at $CLUSTERCTL_ENDPOINTS' } },
    ]);
    expect(files.map(({ text }) => text).join()).toMatch(/"at http:\/\/[\w.-]*etcd[\w.-]*:2379"/);
  });

  it.each<[string, Partial<Unit>[], Partial<HandOver>?]>([
    ['name the image that runs web with --image', [{}], { image: null }],
    ['two exported objects would be named', [{ entry: 'a_b' }, { entry: 'A-B' }]],
    ['has more than', [{ entry: 'a'.repeat(64) }]],
    ['is not below /srv/app', [{ cwd: '/srv/other' }]],
    ['is not a valid variable name', [{ env: { 'A=\nB': '' } }]],
    ['--snapshot needs one etcd cluster', [{}], { snapshot: 'AAAA' }],
    ['--cert-file cannot be exported', [{ command: 'etcd --cert-file=a.pem' }]],
    ['ETCD_FORCE_NEW_CLUSTER cannot be exported', [{ command: 'etcd', env: { ETCD_FORCE_NEW_CLUSTER: 'true' } }]],
    ['has no shell', [{ command: 'etcd --max-txn-ops $MOST' }]],
    ['has no shell', [{ command: 'etcd 2>&1 | tee log' }]],
  ])('refuses: %s', (message, parts, more) => {
    expect(() => exported(engine, parts, more)).toThrow(message);
  });

  it.each<[string, Partial<Unit>[]]>([
    ['localhost (in DB)', [{ env: { DB: 'redis://localhost:6379' } }]],
    ['counts as ready at once', [{ ready: { type: 'log', pattern: 'up' } }]],
    ['different settings', [{}, { instance: 2, graceMs: 1 }]],
    ['they get no PS', [{ command: './web $PS' }, { command: './web $PS', instance: 2 }]],
  ])('warns: %s', (message, parts) => {
    expect(exported(engine, parts).warnings.join('\n')).toContain(message);
  });
});

it('warns of a task that fails `docker compose up --wait`, because nothing waits for it', () => {
  const seed = { entry: 'seed', instance: 1, finishes: true };
  expect(exported('compose', [seed]).warnings).toEqual([
    expect.stringContaining('seed: docker compose up --wait fails'),
  ]);
  expect(exported('compose', [seed, { command: './web', dependsOn: [seed] }]).warnings).toEqual([]);
});

it.each([
  [undefined, 'on-failure'],
  [0, '"no"'],
])('gives Compose the limit of %s restarts as %s', (maxRestarts, policy) => {
  const { files } = exported('compose', [{ restart: { ...defaultRestart, when: 'on-failure' }, maxRestarts }]);
  expect(files[0]?.text).toContain(`restart: ${policy}\n`);
});
