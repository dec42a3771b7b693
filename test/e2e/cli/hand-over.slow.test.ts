/** Compose and Kubernetes get the user's settings, a second export does no harm, and a cluster with a login can be watched. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, it, onTestFinished, vi } from 'vitest';
import { createAuthority } from '../../support/certificates/certificates.ts';
import { program } from '../../support/clusters/elsewhere.ts';
import { documentsIn, exportProject, project } from '../../support/containers/exported-project.ts';
import { freePorts } from '../../support/machine/ports.ts';
import { realProgram } from '../../support/real-etcd/real-etcd.ts';

vi.setConfig({ testTimeout: 180_000 });

it('an export changes the number of members only if it is forced to', async () => {
  const cwd = project();
  const run = (...flags: string[]) => execa(program, ['export', 'compose', 'out', ...flags], { cwd, reject: false });
  const text = () => readFileSync(join(cwd, 'out/compose.yaml'), 'utf8');
  writeFileSync(join(cwd, 'clusterctl.yaml'), '{}');
  await run('--members=1');
  expect(await run('--members=3')).toMatchObject({
    exitCode: 1,
    stderr: expect.stringMatching(/the members etcd1, and this one etcd1, etcd2, etcd3: .*etcdctl member add/),
  });
  expect(text()).not.toContain('etcd3');
  expect(await run('--members=3', '--force')).toMatchObject({
    exitCode: 0,
    stderr: expect.stringContaining('delete them'),
  });
  expect(text()).toContain('etcd3');
});

it('a changed env file replaces the pods of a Deployment, and leaves a Job as it is', async () => {
  const cwd = project();
  const exported = async () => {
    const folder = await exportProject('kubernetes', cwd);
    return ['cache', 'migrate'].map((name) => readFileSync(join(folder, `shop-${name}.yaml`), 'utf8'));
  };
  const before = await exported();
  expect(await exported()).toEqual(before);
  writeFileSync(join(cwd, '.env'), 'TOKEN=new\n');
  expect((await exported()).map((text, at) => text === before[at])).toEqual([false, true]);
});

it('containers get named ports, the ports of replicas, a folder for data, and their limit of restarts', async () => {
  const cwd = project();
  const env = { PEER: '$CLUSTERCTL_PORT_DB_2_PEER', DATA: '$CLUSTERCTL_STATE_DIR/web' };
  const db = { replicas: 2, ports: { peer: 'auto', admin: 7900 }, ready: { port: '$PORT_ADMIN' } };
  writeFileSync(join(cwd, '.env'), '');
  writeFileSync(join(cwd, 'Procfile'), 'db: ./db\nweb: ./web $CLUSTERCTL_PORT_DB_2\n');
  writeFileSync(
    join(cwd, 'clusterctl.yaml'),
    JSON.stringify({ processes: { db, web: { env, restart: { maxRestarts: 3 } } } }),
  );
  const exported = async (engine: string) => {
    const { stderr } = await execa(program, ['export', engine, engine, '--image=shop', '--base-port=5000'], { cwd });
    expect(stderr).toContain('web: CLUSTERCTL_STATE_DIR will be /tmp');
    expect(stderr.includes('restart.maxRestarts of web')).toBe(engine === 'kubernetes');
    return documentsIn(join(cwd, engine));
  };
  const environment = {
    PEER: '5010',
    DATA: '/tmp/web',
    CLUSTERCTL_PORT_DB_2: '5000',
    CLUSTERCTL_PORT_DB_ADMIN: '7900',
  };
  expect(await exported('compose')).toMatchObject([{ services: { web: { environment, restart: 'on-failure:3' } } }]);

  const deployment = (variables: object, rest = {}) => {
    const env = expect.arrayContaining(Object.entries(variables).map(([name, value]) => ({ name, value })));
    return { spec: { template: { spec: { containers: [{ env, ...rest }] } } } };
  };
  expect(await exported('kubernetes')).toMatchObject([
    deployment({ PORT_PEER: '5010', PORT_ADMIN: '7900' }, { readinessProbe: { tcpSocket: { port: 7900 } } }),
    { kind: 'Service', spec: { ports: [{ port: 5000 }, { port: 7900 }, { port: 5010 }] } },
    deployment(environment),
    { kind: 'Service' },
  ]);
});

it('--endpoints logs in if the name in the client certificate is no user', async () => {
  const cwd = project();
  const { caFile, issue } = createAuthority(cwd);
  const { certFile, keyFile } = issue('laptop', ['127.0.0.1']);
  const [client, peer] = await freePorts(2);
  const url = `https://127.0.0.1:${client}`;
  const urls = [
    `--listen-client-urls=${url}`,
    `--advertise-client-urls=${url}`,
    `--listen-peer-urls=http://127.0.0.1:${peer}`,
  ];
  const tls = [`--cert-file=${certFile}`, `--key-file=${keyFile}`, `--trusted-ca-file=${caFile}`, '--client-cert-auth'];
  const etcd = realProgram('etcd') ?? join(program, '../../dist/shims/etcd');
  const member = execa(etcd, [...urls, ...tls, '--bcrypt-cost=4'], { cwd, reject: false, stdio: 'ignore' });
  onTestFinished(async () => {
    member.kill('SIGKILL');
    await member;
  });
  const reach = [`--endpoints=${url}`, `--cacert=${caFile}`, `--cert=${certFile}`, `--key=${keyFile}`];
  const run = (...words: string[]) => execa(program, [...words, ...reach], { cwd });
  await expect.poll(() => run('etcdctl', 'get', 'key'), { timeout: 60_000 }).toBeDefined();
  await run('etcdctl', 'user', 'add', 'root:secret');
  await run('etcdctl', 'auth', 'enable');
  expect((await run('status', '--cluster', '--user=root:secret')).stdout).toMatch(/^default +leader /m);
  await expect(run('status', '--cluster')).rejects.toThrow('--user');
});
