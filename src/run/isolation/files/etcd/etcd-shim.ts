/**
 * Observes how a wrapper script calls `etcd`, before that etcd opens a file. A shim on the script's PATH writes its
 * arguments into a request file, and executes the real program once the test has accepted them.
 */
import { renameSync } from 'node:fs';
import { join } from 'node:path';
import type { EnvironmentVariables } from '../../../../base/shell/environment-variables.ts';
import { shellWord } from '../../../../base/shell/shell-word.ts';
import { tryOr } from '../../../../base/try-or.ts';
import { findOnPath } from '../../../../supervisor/etcd/binary.ts';
import { installShims, leaveShimFolder, withoutShims, withShims } from '../../../../supervisor/process/shims.ts';
import { namesIn, readIfThere, removeIfThere } from '../../../../supervisor/small-files.ts';
import type { EtcdCall } from '../../../etcd/process-endpoint.ts';

/** Holds the beginning of the path of a process's request files. */
const requestVariable = 'CLUSTERCTL_ETCD_CHECK';
/** The variables that decide etcd's folders and ports. */
const etcdVariables = ['NAME', 'DATA_DIR', 'WAL_DIR', 'CONFIG_FILE', 'LISTEN_CLIENT_URLS', 'LISTEN_PEER_URLS'].map(
  (name) => `ETCD_${name}`,
);

/** A shim that cannot write its request, as under another user, leaves the check to the open files. */
const script = `_clusterctl_file=\${${requestVariable}-}.$$
if [ -n "\${${requestVariable}-}" ] && {
  printf '%s\\000' "$PWD" ${etcdVariables.map((name) => `"\${${name}-}"`).join(' ')} "$@" >"$_clusterctl_file" &&
    command -p mv "$_clusterctl_file" "$_clusterctl_file.request"
} 2>/dev/null; then
  while [ -e "$_clusterctl_file.request" ]; do command -p sleep 0.05; done
  command -p rm "$_clusterctl_file.accepted" 2>/dev/null || exit 1
fi
exec etcd "$@"
`;

/** Returns the variables that make the calls of the process `name` appear in `folder`. Empty if that is impossible. */
export function etcdShimEnv(folder: string, name: string, path: string): EnvironmentVariables {
  // Scripts test whether etcd is installed, so it gets a shim only if it is.
  const found = findOnPath('etcd', withoutShims(path));
  const shims = found === null ? null : installShims({ etcd: `${leaveShimFolder(found)}\n${script}` });
  if (shims === null) return {};
  return { PATH: withShims(shims, path), [requestVariable]: join(folder, encodeURIComponent(name)) };
}

/** Responds to each request in the folder. A shim whose call is not accepted exits with 1. */
export async function respondToShims(
  folder: string,
  accepts: (name: string, call: EtcdCall) => Promise<boolean>,
): Promise<void> {
  for (const file of namesIn(folder)) {
    const [, name] = /^(.+)\.\d+\.request$/.exec(file) ?? [];
    if (name === undefined) continue;

    const request = join(folder, file);
    if (await accepts(decodeURIComponent(name), parseRequest(readIfThere(request))))
      tryOr(() => renameSync(request, request.replace(/request$/, 'accepted')), undefined); // the run may have closed
    else removeIfThere(request);
  }
}

function parseRequest(text: string): EtcdCall {
  const [cwd = '', ...fields] = text.split('\0').slice(0, -1);
  const env = Object.fromEntries(etcdVariables.map((name, at) => [name, fields[at]]));
  const command = ['etcd', ...fields.slice(etcdVariables.length)].map(shellWord).join(' ');
  return { command, env, cwd };
}
