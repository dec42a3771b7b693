/** The relay listens at the host that a process has dialled, which other machines may reach too. Here both are network namespaces. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { shellWord } from '../../../src/base/shell/shell-word.ts';
import { program } from '../../support/clusters/elsewhere.ts';
import { whyNoTap } from '../../support/faults/tap.ts';
import { canMakeHosts, type Host, makeHosts, on } from '../../support/machine/hosts.ts';
import { until } from '../../support/until.ts';

const [address, secondAddress, dbPort] = ['10.9.0.254', '10.9.0.253', '5000'];
const node = (script: string) => `${shellWord(process.execPath)} -e ${shellWord(script)}`;
/** Returns a command that prints what the server says. It fails if nothing listens. */
const dial = (port: string, localAddress?: string) =>
  node(`net.connect(${JSON.stringify({ host: address, port, localAddress })}).pipe(process.stdout)`);
const whyNot = whyNoTap ?? (canMakeHosts ? null : ' (needs the right to make network namespaces)');

it.skipIf(whyNot !== null)(
  `the relay carries no connection from another machine${whyNot ?? ''}`,
  { timeout: 120_000 },
  async () => {
    const folder = mkdtempSync(join(tmpdir(), 'clusterctl-machines-'));
    onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
    const { client: here, hosts } = await makeHosts(folder, [{ name: 'other', mounts: {} }]);
    // Its own root has no shell.
    const other: Host = { enter: hosts.flatMap(({ enter }) => enter.slice(0, enter.indexOf('chroot'))) };
    await on(here, `ip addr add ${secondAddress}/24 dev switch`);
    const db = node(`net.createServer((s) => s.on("error", () => {}).end("hello")).listen(${dbPort}, "0.0.0.0")`);
    writeFileSync(join(folder, 'Procfile'), `db: ${db}\nweb: ${dial(dbPort)}; exec sleep 600\n`);
    writeFileSync(
      join(folder, 'clusterctl.yaml'),
      `processes: { db: { ready: { port: ${dbPort} } }, web: { dependsOn: [db] } }`,
    );
    const clusterctl = (words: string) =>
      on(
        here,
        `cd ${shellWord(folder)}; XDG_RUNTIME_DIR=$PWD XDG_STATE_HOME=$PWD CLUSTERCTL_TAP=on ${shellWord(program)} ${words}`,
      );
    await clusterctl('start --detach --links');
    onTestFinished(async () => void (await clusterctl('stop')));

    const relayPort = await until(async () => /:(\d+)/.exec(await on(here, `ss -Hltn src ${address}`))?.[1], {
      what: 'the relay listens',
      everyMs: 100,
    });
    expect(await on(here, dial(relayPort, secondAddress))).toBe('hello');
    expect(await on(other, dial(dbPort))).toBe('hello');
    expect(await on(other, dial(relayPort))).toBe('');
  },
);
