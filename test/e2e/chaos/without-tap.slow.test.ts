/** Declared clusters in runs without the tap, where each member gets different ports for the same peer. */
import { expect, it, type TestContext } from 'vitest';
import { chaosProject } from './project.ts';

/** Elections over HTTP, with the flaw or habit in `TRAIT`. The member accepts no write. */
const member = `
const http = require('node:http');
const { TRAIT, PORT } = process.env;
const self = process.argv[2];
const peers = ['a', 'b', 'c'].filter((name) => name !== self);
const ports = Object.fromEntries([self, ...peers].map((name) => [name, process.env['CLUSTERCTL_PORT_' + name.toUpperCase()]]));
const state = { role: 'follower', term: 0 };
let hasFollowed = false;
let timer;

function resetTimer() {
  clearTimeout(timer);
  timer = setTimeout(campaign, 1000 + 1000 * Math.random());
}
function campaign() {
  resetTimer();
  if (state.role === 'leader' || (TRAIT === 'never-fails-over' && hasFollowed)) return;
  state.role = 'candidate';
  const term = ++state.term;
  broadcast('vote', () => {
    if (state.term === term && TRAIT !== 'never-elects') state.role = 'leader';
  });
}
function broadcast(type, onAccepted) {
  const headers = { message: JSON.stringify({ type, from: self, term: state.term, ports }) };
  for (const peer of peers)
    http
      .get({ host: '127.0.0.1', port: ports[peer], headers }, (response) => response.resume().statusCode === 200 && onAccepted())
      .on('error', () => {});
}
function accepts({ type, from, term, ports: announced }) {
  if (TRAIT === 'checks-addresses' && announced[from] !== ports[from]) return false;
  if (term < state.term || (type === 'vote' && term === state.term)) return false;
  if (TRAIT === 'copies-addresses' && type === 'heartbeat')
    for (const peer of peers) if (peer !== from) ports[peer] = announced[peer];
  hasFollowed ||= type === 'heartbeat';
  Object.assign(state, { role: 'follower', term });
  resetTimer();
  return true;
}

resetTimer();
setInterval(() => state.role === 'leader' && broadcast('heartbeat', () => {}), 200);
http
  .createServer(({ url, headers }, response) => {
    const isOk = headers.message ? accepts(JSON.parse(headers.message)) : url === '/status';
    response.writeHead(isOk ? 200 : 421).end(JSON.stringify(state));
  })
  .listen(PORT, '127.0.0.1');
`;

function projectWith(test: TestContext, trait: string, scenario: string) {
  const files = {
    'member.cjs': member,
    Procfile: ['a', 'b', 'c'].map((name) => `${name}: exec node member.cjs ${name}\n`).join(''),
    'clusterctl.yaml': `defaults: { ready: port }
clusters:
  kv: { members: [a, b, c], http: /status, path: role, term: term, leader: leader, candidate: candidate }`,
    's.yaml': `cluster: { procfile: Procfile, readyWithin: 10s }\nsettle: 0s\n${scenario}`,
  };
  return chaosProject(test, files, { TRAIT: trait, CLUSTERCTL_TAP: 'off' });
}

const options = { timeout: 180_000, concurrent: true };
const isolation = `expect: { failover: < 6s }
steps: [{ wait: 1s }, { fault: partition --isolate leader, for: 8s, until: failover }]`;

it('a cut of members that check addresses is inconclusive after a third start', options, async (test) => {
  const { chaos, read } = projectWith(test, 'checks-addresses', isolation);
  const output = await chaos('run s.yaml --report evidence', 3);
  expect(read('evidence/result.json')).toContain('"start-repeated"');
  expect(output).toMatch(/starts once more[\s\S]*twice failed to form/);
  expect(output).toContain('the scenario has link faults, but kv runs with its real addresses');
});

it('members that elect nobody with their real addresses either fail the election', options, async (test) => {
  const { chaos } = projectWith(
    test,
    'never-elects',
    `fair: true
load:
  workload: register
  nodes: kv
  http:
    read: { request: "GET http://127.0.0.1:$NODE_PORT/$KEY", failed: [421] }
    write: { request: "PUT http://127.0.0.1:$NODE_PORT/$KEY", body: $VALUE, failed: [421] }
steps: [{ wait: 1s }]`,
  );
  expect(await chaos('run s.yaml', 1)).toMatch(/election at the start.*had their real addresses/);
});

it("no failover is inconclusive if the followers use the leader's relay ports", options, async (test) => {
  const { chaos } = projectWith(test, 'copies-addresses', isolation);
  expect(await chaos('run s.yaml', 3)).toMatch(/kv made no progress.*through the relay port of/);
});

it('no failover fails if the cut has hit the intended links', options, async (test) => {
  const { chaos } = projectWith(test, 'never-fails-over', isolation);
  expect(await chaos('run s.yaml', 1)).toMatch(/failed +failover/);
});
