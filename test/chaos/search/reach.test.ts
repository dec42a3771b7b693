import { expect, it } from 'vitest';
import { gapsOf, missedServers, reachBlockers, sharedServers, withLaterRun } from '../../../src/chaos/search/reach.ts';
import { implicitService } from '../../../src/run/project/implicit-services.ts';
import { serviceParticipant } from '../../../src/supervisor/services/service.ts';
import { liveProcess } from '../../support/faults/participants.ts';
import { call, scenarioOf, shop } from '../phases/faults/shop.ts';

const known = { ...shop, processes: [] };
const undeclared = ['localhost:5432', '192.0.2.1:443'].map((address) => ({
  address,
  callers: ['web'],
  declaration: `db: ${address}`,
}));
const topology = withLaterRun(known, { ...known, undeclared });
const { explore } = scenarioOf('load: false');

it('misses an undeclared server on this machine, and only lists other hosts', () => {
  expect(missedServers(topology, explore)).toEqual(['localhost:5432']);
  expect(gapsOf(topology, explore).join()).toContain('192.0.2.1:443');
});

it('prints a line that leaves the server out, although trials still share its data', () => {
  const advised = scenarioOf(gapsOf(topology, explore).join().split('\n').at(-1) ?? '').explore;
  expect([missedServers(topology, advised), sharedServers(topology, advised)]).toEqual([[], ['localhost:5432']]);
  expect(sharedServers(topology, { ...explore, notData: ['127.0.0.1:5432'] })).toEqual([]);
});

it.each([
  ['kill', ['no faults on mail (never called)']],
  ['mail', []],
])('with except: [%s], a service without calls has the pass blockers %j', (except, blockers) => {
  const participants = [...known.participants, { ...liveProcess('mail'), isService: true as const }];
  const plan = scenarioOf(`explore: { except: [${except}] }`).explore;
  expect(reachBlockers({ ...known, participants }, plan).map(({ text }) => text)).toEqual(blockers);
});

it('does not require calls to an undeclared private server that only a step has used', () => {
  const participants = [...known.participants, serviceParticipant(implicitService('redis-7001', []))];
  expect(reachBlockers({ ...known, participants }, explore)).toEqual([]);
  expect(gapsOf({ ...known, participants }, explore)).toEqual(gapsOf(known, explore));
});

it('learns a link from a later run, but not a fail-over to another member', () => {
  const later = { ...known, calls: [call('web', 'etcd3'), call('mailer', 'redis')] };
  expect(withLaterRun(known, later).calls).toEqual([...shop.calls, call('mailer', 'redis')]);
});

it('lets trials share a mail catcher only once it is called, but a store at once', () => {
  const service = (name: string, env: string, port: number) =>
    serviceParticipant({ name, env: [env], addresses: [{ host: 'localhost', port }], sockets: [], fileValues: {} });
  const participants = [service('mail', 'MAIL_PORT', 1025), service('mongo', 'MONGO_PORT', 27_018)];
  const sharedWith = (calls: typeof known.calls) => sharedServers({ ...known, participants, calls }, explore);
  expect([sharedWith([]), sharedWith([call('web', 'mail')])]).toEqual([['mongo'], ['mail', 'mongo']]);
});
