import { connect } from 'node:http2';
import { buffer } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { TurnShare } from '../../../src/server/http2/turn-share.ts';
import { startPort } from './port.ts';

it('those who wait for a share take turns', async () => {
  let nowMs = 0;
  const share = new TurnShare({ monotonicMs: () => nowMs }, 4);
  let done = '';
  const work = (name: string, steps: number): void => {
    if (steps === 0) return;
    if (share.isSpent()) {
      share.wait(() => work(name, steps));
      return;
    }
    nowMs += 2;
    done += name;
    work(name, steps - 1);
  };
  work('a', 5);
  work('b', 3);
  for (let turn = 0; turn < 3; turn++) {
    done += ' ';
    await new Promise(setImmediate);
  }
  expect(done).toBe('aa aa bb ab');
});

it('a connection that must rest after every frame and message loses none, and keeps their order', async () => {
  const { port } = await startPort({ shareMs: 0 });
  const session = connect(`http://127.0.0.1:${port}`);
  onTestFinished(() => session.destroy());
  const sent = Buffer.concat(
    Array.from({ length: 200 }, (_, at) => Buffer.of(0, 0, 0, 0, 100, ...Array(100).fill(at))),
  );
  const headers = { ':method': 'POST', ':path': '/t.T/EchoStream', 'content-type': 'application/grpc' };
  const echoes = await Promise.all([1, 2, 3].map(() => buffer(session.request(headers).end(sent))));
  expect(echoes).toEqual([sent, sent, sent]);
});
