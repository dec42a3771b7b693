/** The oddities of containers, CI runners and Macs, and what `check --platform` and a report say about them. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { networkInterfaces } from 'node:os';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { whyNoTap } from '../../support/faults/tap.ts';
import { UserRuns } from '../../support/faults/user-runs.ts';
import { freePorts } from '../../support/machine/ports.ts';

const runs = new UserRuns();
afterAll(() => runs.remove());

const slowly = { timeout: 180_000 };

it('a detached run starts and is found when XDG_RUNTIME_DIR cannot be created', slowly, async () => {
  const env = { XDG_RUNTIME_DIR: '/nonexistent/1001', TMPDIR: runs.home };
  await using run = runs.open({ files: { Procfile: 'worker: sleep 1000\n' }, env });
  await run.clusterctl('start --detach --set-ports=false');
  expect(await run.clusterctl('status')).toContain('worker');
});

it.for([
  ['127.0.0.1', '::1'],
  ['::1', '127.0.0.1'],
] as const)(
  'own addresses lead to the server on %s, although another program has its port on %s',
  slowly,
  async ([own, other], { skip }) => {
    skip(!JSON.stringify(networkInterfaces()).includes('"::1"'), 'needs IPv6');
    const [port] = await freePorts(1);
    const stranger = createServer((_, response) => response.end('stranger')).listen(port, other);
    onTestFinished(() => void stranger.close());
    await once(stranger, 'listening');
    const api = `http.createServer((_, response) => response.end('api')).listen(${port}, '${own}', () => console.log('up'))`;
    const client = `fetch('http://127.0.0.1:$CLUSTERCTL_PORT_API').then(async (response) => fs.writeFileSync('reached', await response.text()))`;
    const processes = { api: { port, ready: { log: '^up' } }, client: { dependsOn: ['api'], ready: 'finished' } };
    await using run = runs.open({
      files: {
        Procfile: `api: node -e "${api}"\nclient: node -e "${client}"\n`,
        'clusterctl.yaml': JSON.stringify({ processes }),
      },
      env: { CLUSTERCTL_TAP: 'off' },
    });
    await run.clusterctl('start --links --detach');
    expect(await run.shell('cat reached')).toBe('api');
  },
);

describe.skipIf(whyNoTap !== null)(`on Linux${whyNoTap ?? ''}`, slowly, () => {
  beforeAll(async () => {
    for (const name of ['other-kernel', 'client']) await execa('cc', ['-o', name, `${name}.c`], { cwd: runs.home });
  });

  it('check --platform gives a reason and a remedy for each feature that needs the missing compiler', async () => {
    const run = runs.open({ files: {} });
    const text = await run.shell(
      `HOME=$PWD PATH=/nonexistent '${process.execPath}' ../dist/clusterctl.js check --platform`,
    );
    for (const line of ['link faults: limited', 'dropped packets: unavailable', 'disk faults: unavailable'])
      expect(text).toMatch(
        new RegExp(`^${line}\n  reason: .*C compiler.*\n  remedy: install the release package`, 'm'),
      );
  });

  it('a scenario is inconclusive, and names the capability, if the tap misses a connection after its fault', async () => {
    const late =
      'if [ -e go ]; then LD_PRELOAD= ../client $CLUSTERCTL_PORT_DB hide open connect echo && touch done; fi';
    const scenario = {
      cluster: { procfile: 'Procfile' },
      steps: [{ fault: 'delay 1ms --link web=db' }, { run: 'touch go; until [ -e done ]; do sleep 0.1; done' }],
      settle: '100ms',
    };
    const processes = { db: { ready: 'port' }, web: { dependsOn: ['db'] } };
    const run = runs.open({
      files: {
        Procfile: `db: node -e "net.createServer((s) => s.on('error', () => {}).pipe(s)).listen($PORT, '127.0.0.1')"
web: while sleep 0.1; do ../client $CLUSTERCTL_PORT_DB open connect echo; ${late}; done\n`,
        'clusterctl.yaml': JSON.stringify({ defaults: { cwd: '.' }, processes }),
        's.yaml': JSON.stringify(scenario),
      },
    });
    await expect(
      run.shell('../other-kernel docker ../bin/clusterctl chaos run s.yaml --report out'),
    ).rejects.toMatchObject({
      exitCode: 3,
      stdout: expect.stringMatching(/the tap has missed a connection of web: add CAP_SYS_PTRACE/),
    });
    expect(JSON.parse(await run.shell('cat $(find out -name result.json)')).platform).toMatchObject({
      os: 'linux',
      root: false,
      features: [
        { name: 'link-faults', state: 'limited' },
        { name: 'dropped-packets', state: 'available' },
      ],
    });
  });
});
