/** A relay that records writes, with sockets or with exact control over the chunks of one connection. */
import { expect, onTestFinished } from 'vitest';
import { seededRandom } from '../../../src/base/algorithms/prng.ts';
import { invariant } from '../../../src/base/assert.ts';
import { CallInterceptor, type Wire } from '../../../src/faults/calls/interceptor.ts';
import { CallLedger } from '../../../src/faults/calls/ledger.ts';
import { WriteRecording } from '../../../src/faults/calls/recording.ts';
import { OwnPorts } from '../../../src/faults/proxy/own-ports.ts';
import { LinkProxy } from '../../../src/faults/proxy/proxy.ts';
import { faultOf } from '../../support/faults/fault-words.ts';

export const actionId = 123_456_789;
const ends = { caller: 'web', server: 'db' };

export function recorded() {
  const ledger = new CallLedger(seededRandom(1), () => 0);
  ledger.startTrace();
  const recording = new WriteRecording(ledger, actionId, []);
  const hooks = { ledger, onHit: async () => {}, onSpent() {} };
  const writes = () => ledger.trace().flatMap(({ committed = [] }) => committed);
  return {
    ledger,
    recording,
    writes,
    /** Such as `insert orders 2`. */
    committed: () => writes().map(({ verb, target, count }) => `${verb} ${target} ${count}`),
    unchecked: () => ledger.trace().flatMap(({ unchecked = [] }) => unchecked.map(({ what }) => what)),
    arm(flags: string): void {
      const command = faultOf(`call --link web>db ${flags}`);
      invariant(command.type === 'call', 'the verb is call');
      ledger.add({ ...command, id: 1, links: [{ from: 'web', to: 'db' }] });
    },
    /** Resolves to a port of the relay that leads to this port on loopback. */
    async portFor(port: number): Promise<number> {
      const proxy = Object.assign(new LinkProxy(seededRandom(1), () => {}), { callHooks: hooks, recording });
      const ports = new OwnPorts(proxy, expect.fail);
      onTestFinished(() => ports.close().then(() => proxy.close()));
      const own = await ports.portFor(ends, { host: '127.0.0.1', port });
      await ports.setRunning('db', true);
      return own;
    },
    /** Opens no socket. Texts are in Latin-1. */
    connect(wire: Partial<Wire> = {}, remoteAddress = '127.0.0.1') {
      const interceptor = new CallInterceptor(
        ends,
        { pass() {}, block: () => () => {}, reset() {}, end() {}, ...wire },
        hooks,
        recording.recorderFor(ends, { connecting: false, remoteAddress, once: () => expect.fail() }),
      );
      const up = (text: string) => interceptor.push('up', Buffer.from(text, 'latin1'));
      const down = (text: string) => interceptor.push('down', Buffer.from(text, 'latin1'));
      function play(turns: readonly Turn[]): void {
        for (const [request, response] of turns) {
          if (request !== '') up(request);
          if (response !== '') down(response);
        }
      }
      return { interceptor, up, down, play };
    },
  };
}

export type Turn = readonly [request: string, response: string];
