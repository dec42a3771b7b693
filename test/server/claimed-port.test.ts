import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { networkInterfaces } from 'node:os';
import { expect, it } from 'vitest';
import { ClaimedPort } from '../../src/server/claimed-port.ts';
import { parseUrls } from '../../src/server/config/urls.ts';
import { listenHosts } from '../../src/server/listen-host.ts';
import { freePorts } from '../support/machine/ports.ts';

it('localhost is its IPv4 address, whatever the hosts file lists first', async () => {
  const six = { address: '::1', family: 6 };
  const four = { address: '127.0.0.1', family: 4 };
  expect(await listenHosts('localhost', async () => [six, four])).toEqual(['127.0.0.1']);
  expect(await listenHosts('localhost', async () => [six])).toEqual(['::1']);
  expect(await listenHosts('::1')).toEqual(['::1']);
});

it('0.0.0.0 answers on IPv4 and IPv6', async () => {
  const [port] = await freePorts(1);
  const urls = parseUrls(`http://0.0.0.0:${port}`);
  const url = urls.ok ? urls.value[0] : undefined;
  if (url === undefined) throw new Error('that is a URL');
  const claimed = await ClaimedPort.claim(url);
  if (!claimed.ok) throw new Error(claimed.error);
  const sockets: Socket[] = [];
  try {
    const hasIpv6 = Object.values(networkInterfaces()).some((all) => all?.some(({ address }) => address === '::1'));
    for (const host of hasIpv6 ? ['127.0.0.1', '::1'] : ['127.0.0.1']) {
      const socket = connect({ host, port: url.port });
      sockets.push(socket);
      await once(socket, 'connect');
    }
    expect(await ClaimedPort.claim(url)).toMatchObject({
      error: `listen tcp 0.0.0.0:${port}: bind: address already in use`,
    });
  } finally {
    for (const socket of sockets) socket.destroy();
    await claimed.value.close();
  }
});
