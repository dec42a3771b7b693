import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { describe, expect, it } from 'vitest';
import { clusterHintOf, listenUrlsOf, mayBeOneCluster } from '../../../src/supervisor/etcd/members.ts';
import { holderText } from '../../../src/supervisor/ports/holder.ts';

describe('the holder of a port', () => {
  async function textFor(script: string, argv0 = 'node'): Promise<string> {
    const listen =
      "require('node:net').createServer().listen(0, function () { console.log(String(this.address().port)); })";
    const child = spawn(process.execPath, ['-e', `${script}\n${listen}`], {
      argv0,
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    try {
      const [port] = (await once(child.stdout, 'data')) as [Buffer];
      return holderText(Number(port.toString())).replace(String(child.pid), 'PID');
    } finally {
      child.kill('SIGKILL');
      await once(child, 'exit');
    }
  }

  it('is named in one line, whatever its command', async () => {
    expect(await textFor('// \x1b[2J')).toMatch(/^ by process PID \(node -e \/\/ [ -~]+\[2J[ -~]+…\)$/);
  });

  it('is called AirPlay, if it is that part of macOS', async () => {
    const program = '/System/Library/CoreServices/ControlCenter.app/Contents/MacOS/ControlCenter';
    expect(await textFor('', program)).toMatch(/^ by AirPlay Receiver \(switch it off .* --base-port\)$/);
  });
});

describe('where an etcd listens', () => {
  it('is in its flags, or in its environment', () => {
    const command = "etcd --listen-client-urls http://localhost:1,https://[::1]:2 -listen-peer-urls='http://0.0.0.0:3'";
    expect(listenUrlsOf(command, { ETCD_LISTEN_PEER_URLS: 'http://127.0.0.1:9' })).toEqual([
      { flag: 'listen-client-urls', host: '127.0.0.1', port: 1, isDefault: false },
      { flag: 'listen-client-urls', host: '::1', port: 2, isDefault: false },
      { flag: 'listen-peer-urls', host: '0.0.0.0', port: 3, isDefault: false },
    ]);
    expect(listenUrlsOf('etcd', { ETCD_LISTEN_PEER_URLS: 'http://127.0.0.1:9' })).toEqual([
      { flag: 'listen-client-urls', host: '127.0.0.1', port: 2379, isDefault: true },
      { flag: 'listen-peer-urls', host: '127.0.0.1', port: 9, isDefault: false },
    ]);
    const assigned = 'ETCD_LISTEN_CLIENT_URLS=http://127.0.0.1:5 ETCD_LISTEN_PEER_URLS="http://127.0.0.1:6" etcd';
    const ports = listenUrlsOf(assigned, { ETCD_LISTEN_PEER_URLS: 'http://127.0.0.1:9' }).map(({ port }) => port);
    expect(ports).toEqual([5, 6]);
    expect(listenUrlsOf('etcd --listen-client-urls unix://localhost:m10,http://127.0.0.1:$PORT', {})).toEqual([]);
    const mistyped = 'etcd --listen-client-urls http://127.0.0.1:65535 --listen-peer-urls http://127.0.0.1:65536';
    expect(listenUrlsOf(mistyped, {}).map(({ port }) => port)).toEqual([65535]);
  });

  it('is where etcd does by itself, if nothing names another place or could', () => {
    const ports = (command: string, env = {}) => listenUrlsOf(command, env).map((url) => url.port);
    expect(ports('etcd --name a')).toEqual([2379, 2380]);
    expect(ports('exec /usr/bin/etcd --listen-client-urls=http://127.0.0.1:7')).toEqual([7, 2380]);
    for (const command of ['etcd $FLAGS', 'etcd --config-file x.yaml', 'etcd --version', 'etcd gateway start']) {
      expect(ports(command)).toEqual([]);
    }
    expect(ports('etcd', { ETCD_CONFIG_FILE: 'x.yaml' })).toEqual([]);
    expect(ports('ETCD_CONFIG_FILE=x.yaml etcd')).toEqual([]);
  });
});

describe('two etcds', () => {
  const etcd = (cluster: string, token = 'a') =>
    clusterHintOf(`etcd --name x --initial-cluster ${cluster} --initial-cluster-token=${token}`, {});
  it('are of one cluster if they share a peer and the token, also after it has grown', () => {
    const first = etcd('a=http://h:1,b=http://h:2');
    expect(mayBeOneCluster(first, etcd("'a=http://h:1,b=http://h:2,c=http://h:3'"))).toBe(true);
    expect(mayBeOneCluster(first, etcd('a=http://h:1', 'b'))).toBe(false);
    expect(mayBeOneCluster(first, etcd('a=http://h:7,b=http://h:8'))).toBe(false);
    const env = { ETCD_INITIAL_CLUSTER: 'b=http://h:2', ETCD_INITIAL_CLUSTER_TOKEN: 'a' };
    expect(mayBeOneCluster(first, clusterHintOf('etcd', env))).toBe(true);
    expect(mayBeOneCluster(first, clusterHintOf('ETCD_INITIAL_CLUSTER=b=http://h:8 etcd', env))).toBe(false);
  });

  it('may be, if one does not say of which it is', () => {
    expect(mayBeOneCluster(etcd('a=http://h:1'), clusterHintOf('etcd --config-file x', {}))).toBe(true);
  });
});
