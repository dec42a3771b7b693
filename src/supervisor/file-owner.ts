/**
 * Decides whether to trust a file that the user has not named. As with ssh and git, it must belong to this user or to root; for root, it
 * may also belong to the user who called sudo. If others can write to a folder, they could put a file there that decides what is run.
 */
import { lstatSync, statSync } from 'node:fs';
import { tryOr } from '../base/try-or.ts';
import { readIfThere } from './small-files.ts';

/** `CLUSTERCTL_TRUST=alice,1002` names more owners whose files are obeyed. `*` stands for everybody. */
const trustVariable = 'CLUSTERCTL_TRUST';

/**
 * Returns why this file or folder is not trusted, or null if it is trusted or does not exist. The owners of `alsoTrusted` are trusted too.
 */
export function distrustOf(path: string, alsoTrusted: readonly string[] = []): string | null {
  const user = process.geteuid?.();
  if (user === undefined) return null; // this system has no numeric owners
  const named = (process.env[trustVariable] ?? '').split(',').map((name) => name.trim());
  if (named.includes('*')) return null;
  const trusted = new Set([user, 0, ...alsoTrusted.flatMap(ownersOf)]);
  if (user === 0) trusted.add(Number(process.env['SUDO_UID'] ?? 0));
  const owner = ownersOf(path).find((one) => !trusted.has(one));
  if (owner === undefined) return null;
  const name = nameOf(owner);
  if (named.includes(String(owner)) || named.includes(name)) return null;
  return `${path} belongs to ${name === String(owner) ? `user ${name}` : `${name} (user ${owner})`}, not to you: if you trust them, set ${trustVariable}=${name}`;
}

/** Returns the owner of the path and, if it is a link, the owner of its target. */
function ownersOf(path: string): number[] {
  return [lstatSync, statSync].flatMap((stat) => tryOr(() => [stat(path).uid], []));
}

/** Returns the user's name, or the number itself if no account has it. */
function nameOf(user: number): string {
  const entry = readIfThere('/etc/passwd')
    .split('\n')
    .find((line) => line.split(':')[2] === String(user));
  return entry?.split(':')[0] ?? String(user);
}
