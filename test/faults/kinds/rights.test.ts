import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, it, vi } from 'vitest';
import { plainEndpoint } from '../../../src/etcd/member-endpoint.ts';
import { clusterHintOf } from '../../../src/supervisor/etcd/members.ts';
import { type AnsweringServer, answerWith, fail, grpcServer } from '../../support/clients/grpc-answers.ts';
import { stepsOf } from './steps-of.ts';

const closers: (() => void)[] = [];
afterEach(() => {
  vi.unstubAllEnvs();
  for (const close of closers.splice(0)) close();
});

/** A member that lets only root ask for users, and refuses every change. */
async function guarded(): Promise<AnsweringServer> {
  const server = await grpcServer((stream, path, { token }) => {
    if (path.endsWith('Authenticate')) answerWith(stream, '/etcdserverpb.Auth/Authenticate', { token: 'of root' });
    else if (token !== 'of root') fail(stream, 3, 'etcdserver: user name is empty');
    else if (path.endsWith('UserList')) answerWith(stream, '/etcdserverpb.Auth/UserList', { users: ['root'] });
    else fail(stream, 7, 'etcdserver: permission denied');
  });
  closers.push(() => server.close());
  return server;
}

/** Two members of a cluster, the first of which is to go. */
async function toolsOf(kill: () => void) {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-rights-'));
  closers.push(() => rmSync(folder, { recursive: true }));
  const { url } = await guarded();
  const all = ['a', 'b'].map((name) => ({
    ...{
      name,
      state: 'running',
      paused: false,
      endpoint: plainEndpoint(url),
      cluster: () => clusterHintOf('etcd', {}),
    },
    generated: { dataDir: join(folder, name), peerUrl: `http://${name}` },
  }));
  const processes = { all: () => all, kill: async () => kill() };
  return { folder, tools: { processes } };
}

const faults = {
  replace: (tools: object) => stepsOf({ type: 'replace', target: 'a', isLearnerFirst: false, isForced: false }, tools),
  remove: (tools: object) => stepsOf({ type: 'remove', target: 'a', isForced: false }, tools),
};

it.each(['replace', 'remove'] as const)(
  'fault %s leaves a member alone if only root may take it away',
  async (type) => {
    const kill = vi.fn();
    const { folder, tools } = await toolsOf(kill);
    const over = new AbortController().signal;
    await expect(faults[type](tools).begin(over)).rejects.toThrow(
      'etcdserver: user name is empty (only root may change the members: start the run with ETCDCTL_USER=root:PASSWORD)',
    );
    expect(kill).not.toHaveBeenCalled();
    expect(readdirSync(folder)).toEqual([]);
  },
);

it('fault outdate leaves a member alone if its cluster takes entries only from users', async () => {
  const kill = vi.fn();
  const { tools } = await toolsOf(kill);
  expect(await stepsOf({ type: 'outdate', target: 'a' }, tools).begin(new AbortController().signal)).toMatchObject({
    error: 'etcdserver: user name is empty (start the run with ETCDCTL_USER=root:PASSWORD)',
  });
  expect(kill).not.toHaveBeenCalled();
});

it('fault replace changes members as the user of the run, and gives up at once if that is refused', async () => {
  vi.stubEnv('ETCDCTL_USER', 'root:secret');
  const kill = vi.fn();
  const { tools } = await toolsOf(kill);
  const replaced = await faults.replace(tools).begin(new AbortController().signal);
  expect(replaced).toMatchObject({
    error: expect.stringMatching(/^etcdserver: permission denied: a is not replaced yet/),
  });
  expect(kill).toHaveBeenCalledOnce();
});
