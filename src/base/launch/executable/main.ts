/**
 * What the single executable runs first. It chooses the program by the name that it was called with, and runs that program's launcher. This
 * is the work of `bin/clusterctl` and `scripts/shim.sh` in the npm package.
 */
import { join } from 'node:path';
import { type FolderCluster, handOverFolderCluster } from '../handover.ts';
import { mount } from './mount.ts';
import { toolCalledAs } from './tool-name.ts';

const dist = join(process.execPath, 'dist');
const load = mount(process.execPath);
/** `library/host-process.ts` starts its hosts under these names. */
const host = /^clusterctl-((?:member-)?host)$/.exec(process.argv0)?.[1];
const program = host ?? toolCalledAs(process.argv0) ?? takeToolCommand() ?? 'clusterctl';
load(join(dist, `${program}.js`));

/** Takes `etcdctl` or `etcdutl` off the command line of `clusterctl`, because these tools read their own. Returns null for other commands. */
function takeToolCommand(): string | null {
  const tool = process.argv[2];
  if (tool !== 'etcdctl' && tool !== 'etcdutl') return null;
  process.argv.splice(2, 1);
  handOverFolderCluster(() => {
    const finder: { findFolderCluster(): Promise<FolderCluster | null> } = load(join(dist, 'folder-cluster.js'));
    return finder.findFolderCluster();
  });
  return tool;
}
