import { expect, it } from 'vitest';
import { membershipOf } from '../../../src/supervisor/config/clusters.ts';
import { parseConfig } from '../../../src/supervisor/config/parse.ts';

const specs = ['db.1', 'db.2'].map((name) => ({ name, entry: 'db' }));

/** Returns the membership of db.1, or what is wrong. */
function membership(clusters: string, isEtcd = false) {
  const { config, problems } = parseConfig('c.yaml', `clusters: { ${clusters} }`, { entries: ['db'], specs });
  if (problems.length > 0) return problems[0]?.message;
  const found = membershipOf(config.clusters, { name: 'db.1', entry: 'db', env: { PORT: '5000' }, isEtcd });
  return found.ok ? found.value : found.error;
}

it('fills in the variables of a member, and reads patterns as they are written', () => {
  expect(membership('x: { members: [db], http: /s, path: a.b, leader: $CLUSTERCTL_PROCESS$, follower: 1.10 }')).toEqual(
    {
      cluster: 'x',
      question: {
        type: 'http',
        status: 200,
        url: 'http://127.0.0.1:5000/s',
        path: 'a.b',
        termPath: null,
        intervalMs: 250,
        timeoutMs: 2_000,
      },
      patterns: { leader: 'db\\.1$', candidate: null, follower: '1.10' },
    },
  );
  expect(membership('x: { members: [db.2], exec: a, leader: true }')).toBeNull();
});

it.each([
  ['learners', 'learner'],
  ['witnesses', 'witness'],
])('tells a member that it is one of the %s', (key, kind) => {
  expect(membership(`x: { members: [db], ${key}: [db.1], exec: a, leader: a }`)).toMatchObject({ kind });
  expect(membership(`x: { members: [db], ${key}: [db.2], exec: a, leader: a }`)).not.toHaveProperty('kind');
});

it.each([
  ['x: { members: [db], leader: a }', 'clusters.x: expected exactly one of exec, http, log'],
  ['x: { members: [db], exec: a }', 'clusters.x: missing key leader'],
  ['x: { members: [db], exec: a, leader: "(" }', 'clusters.x.leader: expected a regular expression'],
  ['x: { members: [db], exec: a, leader: a, term: t }', 'clusters.x.term: term requires path'],
  ['x: { members: [db], exec: a, leader: a, commit: c }', 'clusters.x.commit: commit requires path'],
  ['x: { members: [db], exec: a, leader: a, raft: true }', 'clusters.x.raft: expected false'],
  ['x: { members: [db], exec: a, leader: a, path: $.role }', 'clusters.x.path: expected keys with dots'],
  ['x: { members: [db], log: { follower: a } }', 'clusters.x.log.leader: expected'],
  [
    'x: { members: [db], log: { leader: a, follower: b }, interval: 1s }',
    'clusters.x.interval: this key requires exec or http',
  ],
  ['x: { members: [web], exec: a, leader: a }', 'clusters.x.members: there is no process web'],
  ['x: { members: [db], learners: [web], exec: a, leader: a }', 'clusters.x.learners: there is no process web'],
  ['x: { members: [db.1], witnesses: [db.2], exec: a, leader: a }', 'clusters.x.witnesses: db.2 is not a member'],
  ['x: { members: [db], learners: [db.2], witnesses: [db.2], exec: a, leader: a }', 'db.2 is a learner already'],
  ['x: { members: [db], learners: [db], exec: a, leader: a }', 'clusters.x.learners: no member is left that can lead'],
  ['etcd: { members: [db], exec: a, leader: a }', 'etcd is reserved for the etcd members'],
  [
    'x: { members: [db], exec: a, leader: a }, y: { members: [db.2], exec: a, leader: a }',
    'db.2 is a member of x already',
  ],
  ['x: { members: [db], http: "http://localhost:$ADMIN/", leader: a }', 'cluster x: $ADMIN has no value'],
])('refuses %s', (clusters, message) => expect(membership(clusters)).toContain(message));

it('refuses an etcd as a member', () => {
  expect(membership('x: { members: [db], exec: a, leader: a }', true)).toContain('needs no role check');
});
