/** `export compose` and `export kubernetes`, judged by Docker Compose and by Kubernetes' API server. test/engines runs them. */

import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, it, onTestFinished } from 'vitest';
import { z } from 'zod';
import { readyMade } from '../../src/faults/remote/ready-made.ts';
import { startCluster } from '../support/clusters/lenient-cluster.ts';
import {
  documentsIn,
  exportProject,
  hostile,
  project,
  saveSnapshot,
  secretValue,
} from '../support/containers/exported-project.ts';
import { freePorts } from '../support/machine/ports.ts';
import { programOnPath } from '../support/real-etcd/real-etcd.ts';

const patience = { timeout: 120_000, interval: 500 };
/** Both engines read `$$` as `$`, and Compose prints it that way again. */
const doubled = (text: string) => text.replaceAll('$', () => '$$');

function background([program = '', ...words]: readonly string[]) {
  const child = execa(program, words, { reject: false, stdio: 'ignore' });
  const kill = async () => {
    child.kill('SIGKILL');
    await child;
  };
  onTestFinished(kill);
  return { kill };
}

async function withSnapshot(): Promise<string> {
  const folder = project();
  await saveSnapshot(join(folder, 'local.db'));
  return folder;
}

it.skipIf(programOnPath('docker-compose') === null)('Compose reads what was meant (needs docker-compose)', async () => {
  const cwd = await exportProject('compose', await withSnapshot(), '--snapshot=local.db');
  const { stdout, stderr } = await execa('docker-compose', ['config', '--format=json'], { cwd });
  expect(stderr).toBe('');
  const variables = Object.entries({ ...hostile, TOKEN: secretValue }).map(([key, text]) => [key, doubled(text)]);
  expect(JSON.parse(stdout).services['web-app']).toMatchObject({
    entrypoint: ['/bin/sh', '-c', doubled('exec ./web --port $PORT "$(date)"')],
    environment: { ...Object.fromEntries(variables), PORT: '5300', CLUSTERCTL_HOST_CACHE: 'cache' },
    deploy: { replicas: 2 },
    stop_grace_period: '3s',
    depends_on: {
      etcd3: { condition: 'service_healthy' },
      migrate: { condition: 'service_completed_successfully' },
      cache: { condition: 'service_healthy' },
    },
  });
});

it.each([
  [200, 0],
  [503, 1],
])('the health check for Compose takes the status %i for the exit code %i', async (status, exitCode) => {
  const server = createServer((request, response) =>
    response.writeHead(request.url === '/health?a=1&b=2' ? status : 404).end(),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const { port } = z.object({ port: z.number() }).parse(server.address());
  const [file] = documentsIn(await exportProject('compose', project(), `--base-port=${port - 300}`));
  const checked = z.object({ healthcheck: z.object({ test: z.tuple([z.literal('CMD-SHELL'), z.string()]) }) });
  const [, script] = z.object({ services: z.object({ 'web-app': checked }) }).parse(file).services['web-app']
    .healthcheck.test;
  const line = script.replaceAll('$$', () => '$');
  // Images have bash or wget, and seldom both.
  for (const missing of ['curl wget', 'bash curl']) {
    const without = missing.split(' ').map((name) => `${name}() { return 127; };`);
    expect((await execa('sh', ['-c', `${without.join(' ')} ${line}`], { reject: false })).exitCode).toBe(exitCode);
  }
});

const hasKubernetes = programOnPath('kube-apiserver') !== null && programOnPath('kubectl') !== null;

it.skipIf(!hasKubernetes)(
  'Kubernetes accepts the manifests and the commands of faults, and pods can wait (needs kube-apiserver, kubectl)',
  async () => {
    const folder = await withSnapshot();
    const kubectl = await apiServer(folder);
    const manifests = await exportProject('kubernetes', folder, '--snapshot=local.db');
    expect((await kubectl('apply', '--validate=strict', '--warnings-as-errors', '-f', manifests)).stdout).toContain(
      'poddisruptionbudget',
    );

    const read = async (name: string) => JSON.parse((await kubectl('get', name, '-o=json')).stdout);
    const { initContainers, containers, serviceAccountName } = (await read('deployment/shop-web-app')).spec.template
      .spec;
    const variables = Object.entries(hostile).map(([name, text]) => ({
      name,
      ...(text !== '' && { value: doubled(text) }),
    }));
    expect(containers[0].env).toEqual(expect.arrayContaining(variables));
    expect(atob((await read('secret/shop-web-app')).data.TOKEN)).toBe(secretValue);
    expect((await read('service/shop-cache')).spec.ports).toMatchObject([
      { port: 5200 },
      { port: 7946, targetPort: 7946 },
    ]);
    expect(containers[0].env).toContainEqual({ name: 'CLUSTERCTL_PORT_CACHE_PEER_TALK', value: '7946' });

    const asPod = (...words: string[]) => kubectl(`--as=system:serviceaccount:default:${serviceAccountName}`, ...words);
    const [forEtcd]: { args: string[] }[] = initContainers;
    await expect(asPod(...(forEtcd?.args ?? []), '--timeout=1s')).rejects.toThrow('timed out');
    const status = { replicas: 3, readyReplicas: 2 };
    await kubectl('patch', 'statefulset/shop-etcd', '--subresource=status', '-p', JSON.stringify({ status }));
    expect((await asPod(...(forEtcd?.args ?? []))).stdout).toContain('condition met');
    await expect(asPod('get', 'secret/shop-web-app')).rejects.toThrow('Forbidden');

    // No controller runs here, so this test makes the pods of the StatefulSet.
    const pod = () =>
      kubectl('run', 'shop-etcd-1', '--image=etcd', '--overrides={"spec":{"serviceAccountName":"shop-web-app"}}');
    const names = async (kind: string) => (await kubectl('get', kind, '-o=name')).stdout;
    const env = { KUBECONFIG: join(folder, 'kubeconfig'), HOME: folder, MEMBER: 'shop-etcd-1' };
    for (const [kind, { run, heal = 'true' }] of readyMade.get('kubectl')?.kinds ?? []) {
      const isCut = kind === 'partition';
      if (!isCut) await pod();
      await execa('sh', ['-c', run], { env });
      expect(await names('pods,networkpolicies')).toBe(
        isCut ? 'networkpolicy.networking.k8s.io/clusterctl-isolate-shop-etcd-1' : '',
      );
      await Promise.all([execa('sh', ['-c', heal], { env }), isCut || pod()]);
      await kubectl('delete', 'pods', '--all');
      expect(await names('networkpolicies')).toBe('');
    }
  },
);

/** Starts an API server on a bundled member, and returns kubectl for it. Its configuration is the file `kubeconfig`. */
async function apiServer(folder: string) {
  const cluster = await startCluster({ members: 1 });
  onTestFinished(() => cluster.close());
  const [port] = await freePorts(1);
  const [key, tokens] = [join(folder, 'key.pem'), join(folder, 'tokens.csv')];
  writeFileSync(
    key,
    generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey.export({ type: 'pkcs1', format: 'pem' }),
  );
  writeFileSync(tokens, 'secret,admin,1,system:masters\n');
  const flags = {
    'etcd-servers': cluster.endpoints.join(),
    'bind-address': '127.0.0.1',
    'advertise-address': '192.0.2.1',
    'endpoint-reconciler-type': 'none',
    'secure-port': port,
    'cert-dir': folder,
    'token-auth-file': tokens,
    'authorization-mode': 'RBAC',
    'service-cluster-ip-range': '10.0.0.0/24',
    'service-account-issuer': 'https://localhost',
    'service-account-key-file': key,
    'service-account-signing-key-file': key,
  };
  background(['kube-apiserver', ...Object.entries(flags).map(([name, value]) => `--${name}=${value}`)]);
  const config = {
    clusters: [{ name: 'own', cluster: { server: `https://127.0.0.1:${port}`, 'insecure-skip-tls-verify': true } }],
    users: [{ name: 'own', user: { token: 'secret' } }],
    contexts: [{ name: 'own', context: { cluster: 'own', user: 'own' } }],
    'current-context': 'own',
  };
  const env = { HOME: folder, KUBECONFIG: join(folder, 'kubeconfig') };
  writeFileSync(env.KUBECONFIG, JSON.stringify(config));
  const kubectl = (...words: string[]) => execa('kubectl', words, { env });
  await expect.poll(() => kubectl('get', 'namespace/default'), patience).toBeDefined();
  return kubectl;
}
