/** `export kubernetes` and the fault preset `kubectl` on the node of with-kubernetes.sh. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import { importImage } from '../../support/containers/images.ts';
import { freePorts } from '../../support/machine/ports.ts';
import { exportedShop, faultAndHeal, images, page, webPort } from '../exported-shop.ts';

const shop = exportedShop('kubernetes');
const kubectlImage = 'registry.k8s.io/kubectl:v1.34.1';
const members = ['shop-etcd-0', 'shop-etcd-1', 'shop-etcd-2'];
const kubectl = async (...words: string[]) => (await execa('kubectl', words)).stdout;

beforeAll(async () => {
  await shop.create();
  await importImage('pause:1', [], ['ENTRYPOINT ["sleep", "1000000"]']);
  await importImage(kubectlImage, ['kubectl'], ['ENTRYPOINT ["kubectl"]']);
  await execa('docker', ['save', 'pause:1', kubectlImage, ...images], { buffer: false }).pipe('ctr', [
    'images',
    'import',
    '-',
  ]);
  for (const name of members) await execa('kubectl', ['apply', '-f', '-'], { input: JSON.stringify(volume(name)) });
  await kubectl('apply', '-f', shop.folder);
  await kubectl('wait', '--for=condition=available', 'deployment/shop-web', '--timeout=10m').catch(async (cause) => {
    throw new Error(await kubectl('get', 'pods,events'), { cause });
  });
  await kubectl('rollout', 'status', 'statefulset/shop-etcd', '--timeout=5m');
}, 1_200_000);

function volume(name: string): object {
  const path = join(process.env['PRIVATE_DOCKER'] ?? shop.folder, name);
  mkdirSync(path);
  const here = { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'Exists' }] };
  const nodeAffinity = { required: { nodeSelectorTerms: [here] } };
  const spec = { capacity: { storage: '8Gi' }, accessModes: ['ReadWriteOnce'], local: { path }, nodeAffinity };
  return { apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name }, spec };
}

/** Resolves to a stable URL for each member. A port-forward ends with its pod, so each runs in a loop. */
async function forwardedEndpoints(): Promise<readonly string[]> {
  const ports = await freePorts(members.length);
  const urls = ports.map((port, at) => {
    const loop = `while :; do kubectl port-forward pod/${members[at]} ${port}:2379; sleep 0.5; done`;
    const { pid } = execa('sh', ['-c', loop], { detached: true, reject: false, stdio: 'ignore' });
    onTestFinished(() => void (pid !== undefined && process.kill(-pid, 'SIGKILL')));
    return `http://127.0.0.1:${port}`;
  });
  for (const url of urls)
    await expect.poll(() => fetch(`${url}/version`), { timeout: 120_000, interval: 500 }).toBeDefined();
  return urls;
}

it('the Service serves what the task has read from the snapshot', async () => {
  const host = await kubectl('get', 'service/shop-web', '-o=jsonpath={.spec.clusterIP}');
  await expect.poll(async () => (await fetch(`http://${host}:${webPort}`)).text(), { timeout: 60_000 }).toBe(page);
});

it('the members lose no write when the preset deletes pods', { timeout: 900_000 }, async () => {
  const cluster = { endpoints: await forwardedEndpoints(), faults: 'kubectl' };
  expect(await shop.play(cluster, ['stop leader', 'restart follower'].flatMap(faultAndHeal))).toMatch(/exit 0$/);
});

it('no false pass: a partition is inconclusive if the network plugin ignores policies', async () => {
  const cluster = { endpoints: await forwardedEndpoints(), faults: 'kubectl' };
  expect(await shop.play(cluster, [{ fault: 'partition --isolate follower' }])).toMatch(
    /still knows a leader.*exit 3$/s,
  );
  expect(await kubectl('get', 'networkpolicies', '-o=name')).toBe('');
});
