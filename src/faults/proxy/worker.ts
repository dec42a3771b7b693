/** The thread of the proxy and its three ways in. A busy supervisor cannot delay bytes here. */
import { randomBytes, randomInt } from 'node:crypto';
import { parentPort } from 'node:worker_threads';
import { invariant } from '../../base/assert.ts';
import { Tap } from '../tap/tap.ts';
import { Channel } from './channel.ts';
import type { ProxyCommands, SupervisorCommands } from './commands.ts';
import { OwnPorts } from './own-ports.ts';
import { LinkProxy } from './proxy.ts';
import { SocksServer } from './socks.ts';

const report = (message: string) => void supervisor.ask('report', message);
const ownerOfSocket = async (inode: number) => {
  const owner = await supervisor.ask('ownerOfSocket', inode);
  return owner.ok ? owner.value : null;
};

const password = randomBytes(16).toString('hex');
const proxy = new LinkProxy({ below: (bound) => randomInt(bound) }, (call) => void supervisor.ask('updateCall', call));
const socks = new SocksServer(proxy, password);
const ports = new OwnPorts(proxy, report);
const tap = new Tap(proxy, ownerOfSocket, report);

invariant(parentPort !== null, 'this is a worker thread');
const supervisor: Channel<ProxyCommands, SupervisorCommands> = new Channel<ProxyCommands, SupervisorCommands>(
  parentPort,
  {
    setRules(rules) {
      proxy.setRules(rules);
      socks.applyRules();
      return ports.applyRules();
    },
    probe: (links) => proxy.probe(links),
    observed: () => proxy.observed(),
    openCalls: () => proxy.openCalls(),
    addMembers: async (members) => ({ port: await socks.addMembers(members), password }),
    portFor: (call, address) => ports.portFor(call, address),
    setRunning: (name, isRunning) => ports.setRunning(name, isRunning),
    openTap: () => tap.open(),
    async close() {
      socks.close();
      tap.close();
      await ports.close();
      proxy.close();
    },
  },
);
