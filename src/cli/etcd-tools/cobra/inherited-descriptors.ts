/**
 * Finds the open files that this process has got from its parent, as in `exec 3>log`. Node marks them like its own, to be closed when a
 * command starts, so they are told apart by what they are. Finds none outside Linux.
 */
import { lstatSync, readdirSync, readlinkSync } from 'node:fs';

/** What each descriptor of a process refers to, such as `/tmp/log` or `pipe:[42]`. */
export type OpenFiles = ReadonlyMap<number, string>;

export function openFiles(pid: number | 'self'): OpenFiles {
  const files = new Map<number, string>();
  try {
    for (const fd of readdirSync(`/proc/${pid}/fd`)) {
      const link = `/proc/${pid}/fd/${fd}`;
      // The list includes the descriptor with which it was read.
      if (lstatSync(link, { throwIfNoEntry: false }) !== undefined) files.set(Number(fd), readlinkSync(link));
    }
  } catch {
    // There is no /proc, or the process is that of another user.
  }
  return files;
}

/**
 * Returns the inherited descriptors beyond the standard streams. `atStart` is what was open before the program opened anything. Node's own
 * descriptors are then those of its event loops, which have no inode, and both ends of pipes that no other process has.
 */
export function inheritedDescriptors(atStart: OpenFiles): number[] {
  const ofParent = new Set(openFiles(process.ppid).values());
  const isOwn = (file: string) => {
    if (!file.startsWith('pipe:')) return file.startsWith('anon_inode:');
    // The mode of a link says whether its descriptor reads or writes.
    const modes = [...atStart].flatMap(([fd, other]) => (other === file ? lstatSync(`/proc/self/fd/${fd}`).mode : []));
    return new Set(modes).size > 1 && !ofParent.has(file);
  };
  return [...atStart].flatMap(([fd, file]) => (fd > 2 && !isOwn(file) ? fd : []));
}
