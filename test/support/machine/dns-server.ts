/** A DNS server on loopback that has nothing but SRV records, all of which name localhost. It ends with the test. */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { scratchFolder } from '../clusters/clusters.ts';

const headerBytes = 12;
const localhost = Buffer.from('\x09localhost\0');

/** `ports` has the ports of each service, by its full name. Resolves to the environment in which programs of Node ask this server. */
export async function startDns(ports: Readonly<Record<string, readonly number[]>>): Promise<Record<string, string>> {
  const socket = createSocket('udp4');
  socket.on('message', (query, from) => socket.send(answer(query, ports), from.port, from.address));
  await once(socket.bind(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void socket.close());
  const file = join(scratchFolder(), 'use-dns.cjs');
  writeFileSync(file, `require('node:dns').promises.setServers(['127.0.0.1:${socket.address().port}']);`);
  return { CLUSTERCTL_NODE_OPTIONS: `--require=${file}` };
}

/** RFC 1035 section 4.1, and RFC 2782. */
function answer(query: Buffer, ports: Readonly<Record<string, readonly number[]>>): Buffer {
  const labels: string[] = [];
  let at = headerBytes;
  for (let length = query[at++] ?? 0; length > 0; at += length, length = query[at++] ?? 0)
    labels.push(query.toString('latin1', at, at + length));
  const found = ports[labels.join('.').toLowerCase()];
  const words = (...values: number[]) => Buffer.from(values.flatMap((value) => [value >> 8, value & 0xff]));
  const header = words(query.readUInt16BE(0), found === undefined ? 0x8583 : 0x8580, 1, found?.length ?? 0, 0, 0);
  const records = (found ?? []).flatMap((port) => [
    words(0xc00c, 33, 1, 0, 0, 6 + localhost.length, 0, 0, port),
    localhost,
  ]);
  return Buffer.concat([header, query.subarray(headerBytes, at + 4), ...records]);
}
