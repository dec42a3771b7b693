/** Small Debian systems in folders, which have neither Node nor a compiler. Making and entering them needs root. */
import { existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { execa } from 'execa';

/** Returns the folder of a system that tests may copy, but not change. The first call downloads it. */
export async function debianBase(): Promise<string> {
  const folder = join(homedir(), '.cache', 'clusterctl', 'debian-bookworm');
  if (existsSync(folder)) return folder;
  const fresh = `${folder}.${process.pid}`;
  mkdirSync(dirname(folder), { recursive: true });
  try {
    await execa('debootstrap', ['--variant=minbase', 'bookworm', fresh]);
    rmSync(join(fresh, 'var', 'cache', 'apt', 'archives'), { recursive: true });
    writeFileSync(join(fresh, 'etc', 'hosts'), '127.0.0.1 localhost\n');
    renameSync(fresh, folder);
  } finally {
    rmSync(fresh, { recursive: true, force: true });
  }
  return folder;
}

/** Returns the words that run a command with its own network, mounts and processes. Whatever it starts ends with it. */
export function apart(...command: readonly string[]): string[] {
  const namespaces = ['--net', '--pid', '--fork', '--mount-proc', '--kill-child'];
  return ['unshare', ...namespaces, 'sh', '-ec', 'ip link set lo up; exec "$@"', 'sh', ...command];
}

/** Returns the words that run a script of bash in the system at `root`, as process 1, with nothing of our environment. */
export function inRoot(root: string, user: string, script: string): string[] {
  const enter = 'mount -t proc proc "$1/proc"; mount --rbind /dev "$1/dev"; exec chroot --userspec="$0" "$@"';
  const env = ['env', '-i', '--chdir=/tmp', 'HOME=/tmp/home', 'PATH=/usr/local/bin:/usr/sbin:/usr/bin'];
  // A process that changes its user forgets the signal that --kill-child has asked for.
  const mortal = ['setpriv', '--pdeathsig', 'KILL'];
  return apart('sh', '-ec', enter, user, root, ...env, ...mortal, 'bash', '-ec', script);
}
