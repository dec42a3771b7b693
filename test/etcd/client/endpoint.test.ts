import { describe, expect, it } from 'vitest';
import { targetsOf } from '../../../src/etcd/client/endpoint.ts';
import type { TlsSettings } from '../../../src/etcd/client/socket.ts';

const tls: TlsSettings = { cacert: '/ca', cert: null, key: null, isVerified: true, serverName: null };

describe('an endpoint', () => {
  it.each([
    ['10.0.0.1:2379', { host: '10.0.0.1', port: 2379 }],
    [':2379', { host: 'localhost', port: 2379 }],
    ['[::1]:2379', { host: '::1', port: 2379 }],
    ['http://etcd:2379/path', { host: 'etcd', port: 2379 }],
    ['https://etcd:2379', { host: 'etcd', port: 2379 }],
    ['unix:///run/etcd.sock', { path: '/run/etcd.sock' }],
    ['unix://localhost:2379', { path: 'localhost:2379' }],
    ['unixs:relative', { path: 'relative' }],
    // The texts are Go's.
    ['etcd', { fault: 'address etcd: missing port in address' }],
    ['http://etcd', { fault: 'address etcd: missing port in address' }],
    ['http://', { fault: 'missing address' }],
    ['::1:2379', { fault: 'address ::1:2379: too many colons in address' }],
  ])('%s is an address', (text, address) => {
    expect(targetsOf([text], null)[0]?.address).toEqual(address);
  });

  it.each([
    ['etcd:1', tls, tls],
    ['etcd:1', null, null],
    ['unix:file', tls, tls],
    ['http://etcd:1', tls, null],
    ['https://etcd:1', tls, tls],
    ['https://etcd:1', null, { ...tls, cacert: null }],
  ])('%s decides about TLS for all that follow it', (first, given, used) => {
    expect(targetsOf([first, 'http://other:1'], given).map((target) => target.tls)).toEqual([used, used]);
  });
});
