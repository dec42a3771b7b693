/** Hosts made of namespaces, on a bridge that has no way out. Each has its own network, /etc/hosts, and the folders that it is given. */
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { execa, execaSync } from 'execa';
import { onTestFinished } from 'vitest';
import { shellWord } from '../../../src/base/shell/shell-word.ts';

export const canMakeHosts =
  execaSync('unshare', ['-nm', 'ip', 'link', 'add', 'type', 'veth'], { reject: false }).exitCode === 0;

export interface Host {
  /** The words that run a command on this host. */
  readonly enter: readonly string[];
}

export interface HostPlan {
  readonly name: string;
  /** What the host sees at each path. Paths need not exist on this machine. */
  readonly mounts: Readonly<Record<string, string>>;
}

/**
 * Makes the hosts, and one called `client` that has the bridge, with a port `portN` for the Nth host. They end with the test, but programs
 * that were started on them do not.
 */
export async function makeHosts(folder: string, plans: readonly HostPlan[]): Promise<{ client: Host; hosts: Host[] }> {
  const names = join(folder, 'hosts');
  writeFileSync(
    names,
    ['127.0.0.1 localhost', ...plans.map(({ name }, at) => `10.9.0.${at + 1} ${name}`), ''].join('\n'),
  );
  const client = await namespaces(`mount --bind ${shellWord(names)} /etc/hosts`);
  await on(client, 'ip link add switch type bridge; ip addr add 10.9.0.254/24 dev switch; ip link set switch up');
  const hosts: Host[] = [];
  for (const [at, { mounts }] of plans.entries()) {
    const root = join(folder, `root${at + 1}`);
    const host = await namespaces(rootScript(root, { ...mounts, '/etc/hosts': names }));
    const port = `port${at + 1}`;
    await on(
      client,
      `ip link add ${port} type veth peer name eth0 netns ${host.pid}; ip link set ${port} master switch up`,
    );
    await on(host, `ip addr add 10.9.0.${at + 1}/24 dev eth0; ip link set eth0 up`);
    hosts.push({ enter: [...host.enter, 'chroot', root] });
  }
  return { client, hosts };
}

/** The root has only the libraries of this machine, and so no shell, like etcd's image. */
function rootScript(root: string, mounts: Readonly<Record<string, string>>): string {
  const all = Object.entries({ '/lib': '/lib', '/lib64': '/lib64', '/dev': '/dev', '/proc': '/proc', ...mounts });
  const lines = all.map(([path, source]) => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    const [from, to] = [shellWord(source), shellWord(join(root, path))];
    return `if [ -d ${from} ]; then mkdir -p ${to}; else touch ${to}; fi; [ ! -e ${from} ] || mount --rbind ${from} ${to}`;
  });
  return lines.join('; ');
}

async function namespaces(setUp: string): Promise<Host & { readonly pid: number | undefined }> {
  const script = `set -e; ip link set lo up; ${setUp}; echo ready; exec cat`;
  const holder = execa('unshare', ['-nm', 'sh', '-c', script]);
  onTestFinished(async () => {
    holder.stdin.end();
    await holder;
  });
  await Promise.race([once(holder.stdout, 'data'), holder]);
  return { pid: holder.pid, enter: ['nsenter', `--target=${holder.pid}`, '--net', '--mount'] };
}

/** Runs a line of the shell on a host that has one. Resolves to its output. */
export async function on({ enter: [program = '', ...words] }: Host, line: string): Promise<string> {
  return (await execa(program, [...words, 'sh', '-ec', line])).stdout;
}
