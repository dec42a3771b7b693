/** Which connections `stale-primary` resets and changes. The server echoes, so a response shows what has arrived. */
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { TlsPolicies } from '../../../src/faults/calls/tls-policies.ts';
import { aftermathOf } from '../../../src/faults/model/read-only-calls.ts';
import { staleRelay } from '../../support/faults/stale-relay.ts';
import { freePorts } from '../../support/machine/ports.ts';
import { until } from '../../support/until.ts';

const write = '*2\r\n$3\r\ndel\r\n$1\r\na\r\n';
const refused = expect.stringContaining('clusterctl-stale-primary-write');
const [sslRequest, clientHello] = ['\0\0\0\x08\x04\xd2\x16\x2f', '\x16\x03\x01\0\0'];

async function echoRelay(tlsCallers: readonly string[] = []) {
  const [port = 0] = await freePorts(1);
  const received: string[] = [];
  const server = createServer((socket) =>
    socket
      .on('error', () => {})
      .on('data', (chunk) => {
        received.push(chunk.toString('latin1'));
        socket.write(received.at(-1) === sslRequest ? 'S' : chunk);
      }),
  );
  await once(server.listen(port, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const relay = await staleRelay(port, tlsCallers);
  function dial(relayPort = relay.port) {
    const socket = connect(relayPort, '127.0.0.1').setEncoding('latin1');
    const closed = new Promise((resolve) => socket.on('error', () => {}).on('close', () => resolve('closed')));
    const ask = (request: string) => {
      socket.write(request, 'latin1');
      return Promise.race([new Promise((resolve) => socket.once('data', resolve)), closed]);
    };
    return { ask, socket };
  }
  return { ...relay, dial, received };
}

it('resets open connections, and keeps the connections opened during the fault read-only after the heal', async () => {
  const { dial, failOver, heal, facts } = await echoRelay();
  const before = dial();
  expect(await before.ask(write)).toBe(write);
  failOver();
  expect(await before.ask(write)).toBe('closed');

  const [during, idle] = [dial(), dial()];
  expect(await during.ask(write)).toEqual(refused);
  await until(() => facts()?.connections === 2);
  // A change of other rules is no second failover.
  failOver({ delayMs: 1 });
  heal();
  expect([await during.ask(write), await idle.ask(write), await dial().ask(write)]).toEqual([refused, refused, write]);

  during.socket.destroy();
  await until(() => facts()?.readOnly?.open === 1);
  expect(facts()?.readOnly).toEqual({ connections: 2, open: 1, error: null });
});

it('leaves other callers and other protocols alone', async () => {
  const { dial, failOver, portFor, facts } = await echoRelay();
  const [worker, http] = [dial(await portFor('worker')), dial()];
  await Promise.all([worker.ask(write), http.ask('GET / HTTP/1.1\r\n\r\n')]);
  failOver();
  expect([await worker.ask(write), await http.ask(write)]).toEqual([write, write]);
  for (const start of ['del a\r\n', '\0\0\0\x01', '*x', clientHello]) {
    const other = dial();
    expect([await other.ask(start), await other.ask(write)]).toEqual([start, write]);
  }
  expect(facts()?.readOnly).toMatchObject({ connections: 0, obstacle: 'encrypted' });
});

it('passes on the few bytes of a caller that closes before its protocol is clear', async () => {
  const { dial, failOver, received } = await echoRelay();
  failOver();
  dial().socket.end('*1');
  await until(() => received.join('') === '*1');
});

it('lets no write pass at the limit of cut-after', async () => {
  const { dial, failOver, received } = await echoRelay();
  failOver({ cutAfterBytes: 2 * write.length });
  const { ask } = dial();
  await ask(write);
  await ask(write + write);
  await until(() => received.length > 1);
  expect(received).toEqual([refused, refused]);
});

it('labels a call by what the caller has sent', async () => {
  const { dial, failOver, ledger } = await echoRelay();
  ledger.startTrace();
  failOver();
  await dial().ask(write);
  expect(ledger.trace().map(({ label }) => label)).toEqual(['DEL']);
});

it.each([
  ['declines the optional TLS of a caller', [], 'closed', 'N', 'the application has not connected'],
  ['spares a caller that is known to require TLS', ['web'], clientHello, 'S', 'web requires TLS to db'],
])('%s', async (_, tlsCallers, onOldConnection, onNewConnection, cause) => {
  const { dial, failOver, proxy } = await echoRelay(tlsCallers);
  const old = dial();
  await old.ask(sslRequest);
  await old.ask(clientHello);
  failOver();
  expect([await old.ask(clientHello), await dial().ask(sslRequest)]).toEqual([onOldConnection, onNewConnection]);
  expect(aftermathOf(proxy.calls()).summary).toContain(`no connection was made read-only: ${cause}`);
});

it('declines no TLS to another machine', () => {
  const socket = Object.create({ remoteAddress: '192.0.2.1' });
  expect(new TlsPolicies([]).whyKept({ caller: 'web', server: 'db' }, socket)).toBe('remote');
});
