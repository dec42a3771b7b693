/**
 * Decides whether a test may use a data or WAL folder of etcd. Pure.
 *
 * Example: with `db: etcd --data-dir data`, `start` has stored the developer's keys in `data`. A test of that Procfile
 * is refused, because the test's `etcdctl del` would delete those keys. So is a test on a fixture that `start` has
 * never opened. If `data` is empty, the test runs, and later tests may use what this test leaves there.
 */

import { relative } from 'node:path';
import type { Notice } from '../../../base/notices/notice.ts';
import { type Qualifier, qualifier } from '../../../base/notices/qualifier.ts';
import { isWithin } from '../../../base/paths.ts';
import { ciRemedy } from '../policy/consent.ts';

export interface EtcdFolder {
  /** The flag of etcd that names the folder. */
  readonly flag: 'data-dir' | 'wal-dir';
  /** Absolute, and without links. */
  readonly path: string;
}

/** Who has written the data in a folder. `probably-start`: `start` has run the Procfile, but recorded no folder. */
export type DataOwner = 'start' | 'probably-start' | 'test' | 'unknown';

export interface FolderUse extends EtcdFolder {
  /** The Procfile entry that runs the etcd. */
  readonly entry: string;
  /** The working folder of the etcd, without links. */
  readonly cwd: string;
  /** Null if the folder had no data before the test. */
  readonly owner: DataOwner | null;
}

/** For an etcdctl that has no endpoints in a test without members. */
export const defaultAddressRefusal =
  'the test has no etcd member, so etcdctl would use its default address 127.0.0.1:2379, ' +
  `which may be your development etcd: give etcdctl --endpoints, or ${ciRemedy}`;

/** A shim can always be bypassed, and the test cannot see the bypass. */
export const defaultPortHint =
  'a server outside the test listens on port 2379, and etcdctl reaches it if it is called by its path, in a login shell ' +
  'or through a task runner such as mise exec: give such calls --endpoints "$CLUSTERCTL_ENDPOINTS"';

/** Returns the refusal, or null. Call this only for a folder to which the user has not consented. */
export function folderNotice({ entry, flag, path, cwd, owner }: FolderUse): Notice | null {
  if (owner === null || owner === 'test') return null;
  const folder = `its ${flag === 'data-dir' ? 'data' : 'WAL'} folder ${path}`;
  if (owner === 'unknown') return oldDataRefusal([entry], folder);

  const used =
    owner === 'start' ? 'clusterctl start has used' : 'clusterctl start has run this Procfile, and may have used';
  return [
    `${entry}: ${used} ${folder}, so the test would change development data`,
    `  To give each test its own folder, write --${flag} ${perRunPath(path, cwd)}`,
    '  With that, clusterctl start keeps its folder. A config file expands no variable, so replace it by flags.',
    `  To test on this data, ${consentAdvice(entry)}, or ${ciRemedy}.`,
  ].join('\n');
}

/** `what` names data that was there before the test, such as `its data folder /srv/db`. */
export function oldDataRefusal(entries: readonly string[], what: string): Qualifier {
  const lines = [
    `${entries.join(', ')}: ${what} already has data, which the test would change`,
    '  Keep the data below $CLUSTERCTL_STATE_DIR, which is new in each test, or delete it if nobody needs it.',
    `  To test on this data, ${consentAdvice(...entries)}, or ${ciRemedy}.`,
  ];
  return qualifier('changes-data', lines.join('\n'));
}

/** Returns how to consent to the data of entries, as the end of a sentence. */
export function consentAdvice(...entries: readonly string[]): string {
  const ofApplication = entries.some((entry) => entry === 'app' || entry === 'app-2')
    ? " (for a scenario's application, shareData: true below run)"
    : '';
  return `set processes: { ${entries.map((entry) => `${entry}: { shareData: true }`).join(', ')} } in clusterctl.yaml${ofApplication}`;
}

/** Returns a shell word that means `path` under `start`, and a folder in the state folder in a test. */
function perRunPath(path: string, cwd: string): string {
  const escaped = (text: string): string => text.replace(/["$`\\]/g, '\\$&');
  return isWithin(cwd, path)
    ? `"\${CLUSTERCTL_RUN:-.}/${escaped(relative(cwd, path))}"`
    : `"\${CLUSTERCTL_RUN:-}${escaped(path)}"`;
}
