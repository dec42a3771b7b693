/**
 * Leads a plain `etcdctl` in a test to the test's cluster.
 *
 * ETCDCTL_ENDPOINTS cannot simply be set, because etcdctl refuses `--endpoints` beside the variable. Nor can the variable be removed,
 * because applications read the variable too. So a shim sets the variable for each call that names no endpoints, and a value that was meant
 * for development is replaced. For example, if the shell has `ETCDCTL_ENDPOINTS=dev:2379`:
 *
 *   etcdctl get a                              reaches the test's cluster
 *   etcdctl --endpoints other:2379 get a       reaches other
 *   ETCDCTL_ENDPOINTS=dev:2379 etcdctl get a   reaches dev
 */

import { isNode } from '../../../base/launch/node.ts';
import type { EnvironmentVariables } from '../../../base/shell/environment-variables.ts';
import { shellWord } from '../../../base/shell/shell-word.ts';
import { testEndpointsVariable } from '../../../etcd/member-endpoint.ts';
import { findOnPath } from '../../../supervisor/etcd/binary.ts';
import { endpointsVariable } from '../../../supervisor/etcd/endpoint.ts';
import { installShims, leaveShimFolder, withoutShims, withShims } from '../../../supervisor/process/shims.ts';
import { bundledFolders } from '../../programs/bundled-folders.ts';

type Variables = Readonly<Record<string, string>>;

const localAddress = /^(?:https?:\/\/)?(?:localhost|127\.0\.0\.1|0\.0\.0\.0|\[::1\]):(\d+)\/?$/;

/**
 * Returns the variables that make `endpoints` the default of etcdctl in `env`. An ETCDCTL_ENDPOINTS that has only
 * addresses `ofRun` stays, since the user has chosen a member or a proxy of the test.
 */
export function endpointsEnv(env: EnvironmentVariables, endpoints: string, ofRun: readonly string[]): Variables {
  const inherited = env['ETCDCTL_ENDPOINTS'];
  if (inherited === undefined) return { [testEndpointsVariable]: endpoints };
  const chosen = areAllAmong(inherited, ofRun) ? inherited : endpoints;
  return { [testEndpointsVariable]: chosen, ETCDCTL_ENDPOINTS: chosen };
}

/** Whether each of these comma-separated endpoints is one of the addresses, however the endpoint spells the loopback host. */
export function areAllAmong(endpoints: string, addresses: readonly string[]): boolean {
  const keyOf = (address: string): string => localAddress.exec(address)?.[1] ?? address.replace(/^\w+:\/\//, '');
  const keys = addresses.map(keyOf);
  return endpoints.split(',').every((endpoint) => keys.includes(keyOf(endpoint.trim())));
}

/** Returns `changes` for `env`, completed so that etcdctl follows a new CLUSTERCTL_ENDPOINTS, as for `on: leader`. */
export function followingEndpoints(env: EnvironmentVariables, changes: EnvironmentVariables): EnvironmentVariables {
  const endpoints = changes[endpointsVariable];
  const current = env[testEndpointsVariable];
  if (endpoints === undefined || current === undefined) return changes;
  return {
    [testEndpointsVariable]: endpoints,
    ...(env['ETCDCTL_ENDPOINTS'] === current && { ETCDCTL_ENDPOINTS: endpoints }),
    ...changes,
  };
}

/**
 * Returns the variables that keep etcdctl on the test around this process, although `exec` has read the project's
 * files into `env` again. `isSetByEntry`: the command is an entry whose own settings have ETCDCTL_ENDPOINTS.
 */
export function keptEtcdctlEnv(env: EnvironmentVariables, isSetByEntry: boolean): EnvironmentVariables {
  const endpoints = process.env[testEndpointsVariable];
  if (!endpoints) return {};
  const isReplaced = env['ETCDCTL_ENDPOINTS'] !== undefined && !isSetByEntry;
  return {
    PATH: pathWithEtcdctl(env['PATH'] ?? '') ?? env['PATH'],
    ETCDCTL_DISCOVERY_SRV: process.env['ETCDCTL_DISCOVERY_SRV'],
    ...(isReplaced && { ETCDCTL_ENDPOINTS: process.env['ETCDCTL_ENDPOINTS'] ?? endpoints }),
  };
}

/** The folder of the shim for each PATH. Scenarios build the environment of their commands for each variable that they look up. */
const shimsByPath = new Map<string, string>();

/** Returns a PATH that begins with the shim, or null if no temporary folder can hold programs. */
export function pathWithEtcdctl(path: string): string | null {
  const folders = bundledFolders();
  const bundled = folders.ok ? `${folders.value.last}/etcdctl` : 'etcdctl';
  const shims =
    shimsByPath.get(path) ??
    installShims({ etcdctl: scriptFor(findOnPath('etcdctl', withoutShims(path)) ?? bundled, bundled) });
  if (shims === null) return null;
  shimsByPath.set(path, shims);
  return withShims(shims, path);
}

/** Holds the arguments of the `lock` or `watch` that has last passed the shim. */
const callVariable = 'CLUSTERCTL_ETCDCTL_CALL';

/** The shim executes the next etcdctl on the PATH, or else the `bundled` etcdctl. `found` is the next etcdctl on the test's PATH. */
function scriptFor(found: string, bundled: string): string {
  return `_clusterctl_path=$PATH
${leaveShimFolder(found)}
_clusterctl_program=$(command -v etcdctl) || _clusterctl_program=${shellWord(bundled)}
# The bundled etcdctl needs clusterctl's Node, which a caller's own environment may lack.
[ "$_clusterctl_program" != ${shellWord(bundled)} ] || export CLUSTERCTL_NODE=${shellWord(isNode() ? process.execPath : '')}
_clusterctl_test=\${${testEndpointsVariable}-} _clusterctl_last=
_clusterctl_default=$_clusterctl_test
# etcdctl's own default is one of the test's members.
case \${ETCDCTL_ENDPOINTS+set},$_clusterctl_test, in ,*http://localhost:2379,* | ,*http://127.0.0.1:2379,*) _clusterctl_default= ;; esac
_clusterctl_named= _clusterctl_runs=
# The user's etcdctl may be a script that adds the flag to its arguments.
if [ "$(command -p dd bs=2 count=1 <"$_clusterctl_program" 2>/dev/null)" = '#!' ]; then
  ! command -p sed -e :a -e '/\\\\$/{' -e '$!N' -e 's/\\\\\\n/ /' -e ta -e '}' "$_clusterctl_program" |
    command -p grep -Eq -e '^[^#]*[[:blank:]]--endpoints[=[:blank:]].*[$][{]?[@*]' -e '^[^#|]*[$][{]?[@*][^#|;&]*[[:blank:]]--endpoints[=[:blank:]]' ||
    _clusterctl_named=1
fi

for _clusterctl_word; do
  case $_clusterctl_word in
    --) break ;;
    --endpoints | --endpoints=* | --discovery-srv | --discovery-srv=* | -d | -d=*) _clusterctl_named=1 ;;
    # A snapshot comes from exactly one member.
    save) [ "$_clusterctl_last" != snapshot ] || _clusterctl_default=\${_clusterctl_default%%,*} ;;
    lock | watch) _clusterctl_runs=1 ;;
  esac
  case $_clusterctl_word in snap*) _clusterctl_last=snapshot ;; esac
done

# The command of a lock or a watch needs the shim too. But a version manager may look for etcdctl on that PATH, and
# come back here with the same arguments.
if [ -n "$_clusterctl_runs" ]; then
  case $* in
    *"\${${callVariable}-$* }"*) ;;
    *) export PATH="$_clusterctl_path" ${callVariable}="$*" ;;
  esac
fi

if [ -n "$_clusterctl_test" ] && [ "\${ETCDCTL_ENDPOINTS:-$_clusterctl_test}" = "$_clusterctl_test" ]; then
  unset ETCDCTL_ENDPOINTS
  [ -n "$_clusterctl_named" ] || [ -z "$_clusterctl_default" ] || export ETCDCTL_ENDPOINTS="$_clusterctl_default"
elif [ -z "\${${testEndpointsVariable}+set}\${ETCDCTL_ENDPOINTS-}$_clusterctl_named" ]; then
  echo 'clusterctl: hint: this etcdctl uses its default address: pass ${testEndpointsVariable} on to it' >&2
fi
exec "$_clusterctl_program" "$@"
`;
}
