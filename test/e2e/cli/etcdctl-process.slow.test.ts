/** What etcdctl makes of signals, of a terminal and of the system's authorities, as a process of its own. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import type { ServerHttp2Stream } from 'node:http2';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { execa, execaSync } from 'execa';
import { afterAll, afterEach, describe, expect, it } from 'vitest';
import { rangeResponse } from '../../../src/etcd/proto/etcdserverpb-kv-tables.ts';
import { leaseKeepAliveResponse } from '../../../src/etcd/proto/etcdserverpb-lease.ts';
import { keyValue } from '../../../src/etcd/proto/mvccpb.ts';
import { createAuthority } from '../../support/certificates/certificates.ts';
import { answerWith, framed, grpcServer } from '../../support/clients/grpc-answers.ts';
import { isLinux } from '../../support/machine/processes.ts';
import { run } from '../../support/real-etcd/real-etcd.ts';
import { DashboardTerminal, environmentIn } from '../ui/dashboard-terminal.ts';

const etcdctl = resolve(import.meta.dirname, '../../../dist/shims/etcdctl');
const clusterctl = resolve(import.meta.dirname, '../../../bin/clusterctl');

const closers: (() => void)[] = [];
afterEach(() => {
  for (const close of closers.splice(0).reverse()) close();
});

/** Runs etcdctl before a server that gives each call to `answer`, until it ends. */
async function runBefore(
  answer: (stream: ServerHttp2Stream, path: string, kill: (signal: NodeJS.Signals) => void) => void,
  words: readonly string[],
  env: Readonly<Record<string, string>> = {},
) {
  const server = await grpcServer((stream, path) => answer(stream, path, (signal) => run.kill(signal)));
  closers.push(server.close);
  const run = execa(etcdctl, ['--endpoints', server.address, ...words], { env, reject: false, timeout: 20_000 });
  return run;
}

/** Answers as an etcd where every lock is free. */
function grant(stream: ServerHttp2Stream, path: string): void {
  const nothing = { responseRange: null, responsePut: null, responseDeleteRange: null, responseTxn: null };
  const first = rangeResponse.create({ kvs: [keyValue.create({ key: Buffer.from('name/2'), createRevision: 7 })] });
  const responses = [nothing, { ...nothing, responseRange: first }];
  const header = { clusterId: 1n, memberId: 1n, revision: 7, raftTerm: 1 };
  if (path === '/etcdserverpb.Lease/LeaseGrant') answerWith(stream, path, { id: 2n, ttl: 60 });
  else if (path === '/etcdserverpb.KV/Txn') answerWith(stream, path, { header, succeeded: true, responses });
  else if (path === '/etcdserverpb.KV/Range') answerWith(stream, path, first);
  else if (path === '/etcdserverpb.KV/DeleteRange') answerWith(stream, path, { header, deleted: 1 });
}

describe('a signal', () => {
  const container = ['--pid', '--fork', '--kill-child'];
  const canContain = execaSync('unshare', [...container, 'true'], { reject: false }).exitCode === 0;

  it.runIf(canContain)('ends the first process of a container', async () => {
    const server = await grpcServer(() => {
      const child = Number(readFileSync(`/proc/${run.pid}/task/${run.pid}/children`, 'latin1'));
      if (child > 1) process.kill(child, 'SIGTERM');
    });
    closers.push(server.close);
    const words = [...container, etcdctl, '--endpoints', server.address, 'watch', 'key'];
    const run = execa('unshare', words, { reject: false, timeout: 20_000, killSignal: 'SIGKILL' });
    expect(await run).toMatchObject({ exitCode: 143, timedOut: false });
  });

  it.each([
    ['lock', 'name'],
    ['elect', 'name', 'value'],
  ])('ends %s while no member answers', async (...words) => {
    const { signal, timedOut } = await runBefore((_stream, _path, kill) => kill('SIGTERM'), words);
    expect({ signal, timedOut }).toEqual({ signal: 'SIGTERM', timedOut: false });
  });

  it.each([
    ['lock', 'name'],
    ['lock', 'name', '--', 'true'],
    ['elect', 'name', 'value'],
  ])('ends %s %s when it comes again while the place cannot be given up', async (...words) => {
    const answer = (stream: ServerHttp2Stream, path: string, kill: (signal: NodeJS.Signals) => void) => {
      if (path === '/etcdserverpb.KV/Range') kill('SIGINT');
      if (path !== '/etcdserverpb.KV/DeleteRange') return grant(stream, path);
      const repeated = setInterval(() => kill('SIGINT'), 100);
      closers.push(() => clearInterval(repeated));
    };
    const { signal, timedOut } = await runBefore(answer, words);
    expect({ signal, timedOut }).toEqual({ signal: 'SIGINT', timedOut: false });
  });

  it('does not end a lock while its command runs, not even long after another one', async () => {
    const called: string[] = [];
    const answer = (stream: ServerHttp2Stream, path: string) => {
      called.push(path);
      grant(stream, path);
    };
    // Signals that follow each other within a second count as one.
    const command = 'kill -TERM $PPID; sleep 1.2; kill -TERM $PPID; /usr/bin/true; exit 3';
    const { exitCode, signal } = await runBefore(answer, ['lock', 'name', '--', 'sh', '-c', command]);
    expect({ exitCode, signal }).toEqual({ exitCode: 3, signal: undefined });
    expect(called.at(-1)).toBe('/etcdserverpb.KV/DeleteRange');
  });
});

it('the command of a lock gets the whole environment', async () => {
  const env = { NODE_EXTRA_CA_CERTS: '/etc/authority of "us".pem' };
  const { stdout } = await runBefore(grant, ['lock', 'name', '--', 'printenv', 'NODE_EXTRA_CA_CERTS'], env);
  expect(stdout).toBe(env.NODE_EXTRA_CA_CERTS);
});

describe('the command of a lock inherits', () => {
  /** Runs a script, in which `lock COMMAND` runs the command under a lock. Resolves to its output. */
  async function output(script: string, program = [etcdctl]): Promise<string> {
    const server = await grpcServer(grant);
    closers.push(server.close);
    const lock = `lock() { "${program.join('" "')}" --endpoints ${server.address} lock name -- "$@"; }`;
    return (await execa('bash', ['-c', `${lock}; ${script}`])).stdout;
  }

  it.runIf(isLinux).each([[etcdctl], [clusterctl, 'etcdctl']])(
    'the open files of its caller, and none of Node (needs Linux, %#)',
    async (...program) => {
      const list = `sh -c 'ls /proc/$$/fd; true'`;
      const script = `exec 3>&1 5< <(echo piped) 9</dev/null 44>/dev/null; lock sh -c 'cat <&5 >&3'; lock ${list}; echo; ${list}`;
      const [locked, direct] = (await output(script, program)).split('\n\n');
      expect(locked).toBe(`piped\n${direct}`);
    },
  );

  it.runIf(isLinux)('ignored signals, but for those that etcdctl catches (needs Linux)', async () => {
    const show = 'lock grep SigIgn /proc/self/status';
    const masks = await output(`${show}; trap '' HUP INT QUIT USR1 TSTP; ${show}`);
    expect(masks).toBe('SigIgn:\t0000000000000000\nSigIgn:\t0000000000080001');
  });

  it('no variable of the shim', async () => {
    expect(await output(`folder=mine lock sh -c 'echo $folder $CLUSTERCTL_IGNORED_SIGNALS'`)).toBe('mine');
  });
});

it('a value that is not text takes little memory', async () => {
  const server = await grpcServer((stream) => {
    stream.resume();
    stream.on('end', () => answerWith(stream, '/etcdserverpb.KV/Put', {}));
  });
  closers.push(server.close);
  const env = { CLUSTERCTL_NODE_OPTIONS: '--max-old-space-size=32' };
  const { exitCode, stdout } = await execa(etcdctl, ['--endpoints', server.address, 'put', 'name'], {
    env,
    input: Buffer.alloc(1_400_000, 0xff),
    reject: false,
  });
  expect({ exitCode, stdout }).toEqual({ exitCode: 0, stdout: 'OK' });
});

it.each([['--hex'], ['--write-out=fields']])('%s shows a binary value without a string for each byte', async (flag) => {
  const kvs = [keyValue.create({ value: Buffer.alloc(3_000_000, 0xff) })];
  const env = { CLUSTERCTL_NODE_OPTIONS: '--max-old-space-size=32' };
  const { exitCode, stdout } = await runBefore(
    (stream) => answerWith(stream, '/etcdserverpb.KV/Range', { kvs }),
    ['get', 'key', flag],
    env,
  );
  expect([exitCode, stdout.includes('\\xff'.repeat(3_000_000))]).toEqual([0, true]);
});

it('a backup that does not fit is not saved', async () => {
  const server = await grpcServer((stream) =>
    answerWith(stream, '/etcdserverpb.Maintenance/Snapshot', { blob: Buffer.alloc(4096 + 32) }),
  );
  closers.push(server.close);
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  closers.push(() => rmSync(folder, { recursive: true }));
  // The first write that exceeds the limit writes a part, as on a full disk. Only the next one fails.
  const script = `trap '' XFSZ; ulimit -f 1; exec "$0" --endpoints ${server.address} snapshot save backup.db`;
  const { exitCode, stderr } = await execa('sh', ['-c', script, etcdctl], { cwd: folder, reject: false });
  expect(exitCode).toBe(5);
  expect(stderr).toMatch(/\nError: could not write snapshot: write backup\.db\.part: file too large$/);
  expect(readdirSync(folder)).toEqual([]);
});

describe('on a terminal', () => {
  /** Runs etcdctl before a server that allows everything, and gives leases to `keep`. `called` collects the methods. */
  async function runOnTerminal(words: readonly string[], keep: (stream: ServerHttp2Stream) => void = () => {}) {
    const called: string[] = [];
    const server = await grpcServer((stream, path) => {
      called.push(path);
      if (path === '/etcdserverpb.Auth/Authenticate') answerWith(stream, path, { token: 'of root' });
      else if (path === '/etcdserverpb.Lease/LeaseKeepAlive') keep(stream);
      else answerWith(stream, '/etcdserverpb.Auth/UserAdd', {});
    });
    closers.push(server.close);
    const terminal = new DashboardTerminal({
      file: etcdctl,
      args: ['--endpoints', server.address, ...words],
      cwd: tmpdir(),
      env: environmentIn(tmpdir()),
      columns: 80,
      rows: 24,
    });
    closers.push(() => terminal.kill('SIGKILL'));
    return { terminal, called };
  }

  it('two passwords that are pasted at once answer both questions', async () => {
    const { terminal, called } = await runOnTerminal(['user', 'add', 'joe']);
    await terminal.wrote(/Password of joe: /);
    terminal.type('secret\rsecret\r');
    await terminal.wrote(/User joe created/);
    expect(await terminal.ended).toBe(0);
    expect(called).toEqual(['/etcdserverpb.Auth/UserAdd']);
  });

  it.each([
    ['a value and Ctrl-D', ['put', 'key'], 'value\r\x04', '/etcdserverpb.KV/Put'],
    ['a line', ['user', 'passwd', 'joe', '--interactive=false'], 'new\r', '/etcdserverpb.Auth/UserChangePassword'],
  ])('a password can follow %s', async (_what, words, before, path) => {
    const { terminal, called } = await runOnTerminal(['--user', 'root', ...words]);
    terminal.type(before);
    await terminal.wrote(/Password: /);
    terminal.type('secret\r');
    expect(await terminal.ended).toBe(0);
    expect(called).toEqual(['/etcdserverpb.Auth/Authenticate', path]);
  });

  it('a lease is kept alive while Ctrl-S holds the screen', async () => {
    let renewals = 0;
    let held = () => {};
    const isHeld = new Promise<void>((resolve) => {
      held = resolve;
    });
    const { terminal } = await runOnTerminal(['lease', 'keep-alive', '2'], (stream) => {
      stream.respond({ ':status': 200, 'content-type': 'application/grpc' });
      stream.on('data', () => {
        stream.write(framed(leaseKeepAliveResponse.encode(leaseKeepAliveResponse.create({ id: 2n, ttl: 1 }))));
        if (++renewals === 1) terminal.type('\x13');
        if (renewals === 4) held();
      });
    });
    await isHeld;
  });

  it('lines can follow an empty password', async () => {
    const { terminal, called } = await runOnTerminal(['--user', 'root', 'txn', '-i']);
    await terminal.wrote(/Password: /);
    terminal.type('\r');
    await terminal.wrote(/compares:/);
    terminal.type('\r\r\r');
    expect(await terminal.ended).toBe(0);
    expect(called).toEqual(['/etcdserverpb.KV/Txn']);
  });
});

describe('a server with TLS is trusted', () => {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  afterAll(() => rmSync(folder, { recursive: true, force: true }));
  mkdirSync(join(folder, 'authorities'));
  const authority = createAuthority(join(folder, 'authorities'));
  const { certFile, keyFile } = createAuthority(folder, 'other').issue('own', ['127.0.0.1']);
  const issued = authority.issue('etcd', ['127.0.0.1']);

  /** Serves writes behind TLS. */
  async function secured(files: { readonly certFile: string; readonly keyFile: string }) {
    const tls = { cert: readFileSync(files.certFile), key: readFileSync(files.keyFile) };
    const server = await grpcServer((stream) => answerWith(stream, '/etcdserverpb.KV/Put', {}), tls);
    closers.push(server.close);
    return server;
  }

  it.each([
    ['an authority in SSL_CERT_FILE', issued, [], { SSL_CERT_FILE: authority.caFile }],
    ['an authority in SSL_CERT_DIR', issued, [], { SSL_CERT_DIR: `${folder}/none:${folder}/authorities` }],
    ['its own certificate in --cacert', { certFile, keyFile }, ['--cacert', certFile], {}],
  ])('for %s', async (_, files, words, env) => {
    const { url } = await secured(files);
    const all = ['--endpoints', url, ...words, 'put', 'a', 'b'];
    expect(await run(etcdctl, all, env)).toEqual({ code: 0, stdout: 'OK\n', stderr: '' });
  });

  it('for an authority that all programs of Node trust, if it runs as one', async () => {
    const { url } = await secured(issued);
    const all = ['etcdctl', '--endpoints', url, 'put', 'a', 'b'];
    const env = { NODE_EXTRA_CA_CERTS: authority.caFile };
    expect(await run(clusterctl, all, env)).toEqual({ code: 0, stdout: 'OK\n', stderr: '' });
  });
});
