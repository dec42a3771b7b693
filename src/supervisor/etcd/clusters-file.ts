/** The file in which generated clusters are kept from one start to the next: the ports and names of their members. */
import { existsSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readBytes } from '../../base/files/text-file.ts';
import { errnoCode } from '../../base/go/errno.ts';
import {
  anyListOf,
  anyText,
  atLeast,
  type Check,
  integerFrom,
  oneOf,
  orElse,
  parseObject,
} from '../../base/json-check.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { messageOf } from '../../base/thrown.ts';
import { makeFolder } from '../make-folder.ts';
import type { GeneratedCluster, PeerLinks } from './members.ts';

/** People can read this file, and can safely delete it together with the folders beside it. */
const stateFile = 'clusters.json';

/** The links of a cluster whose record does not name any. */
const directLinks: PeerLinks = { route: 'direct', scheme: 'http' };

const port = integerFrom(1, 65_535);
const checkCluster: Check<GeneratedCluster> = atLeast({
  token: anyText,
  members: anyListOf(
    atLeast({ name: anyText, clientPort: port, peerPort: port, originalClientPort: orElse(port, undefined) }),
  ),
  peers: orElse(atLeast({ route: oneOf(['direct', 'fabric']), scheme: oneOf(['http', 'https']) }), directLinks),
});

export type Clusters = Readonly<Record<string, GeneratedCluster>>;

export function hasClusters(stateDir: string): boolean {
  return existsSync(join(stateDir, stateFile));
}

/** Returns the clusters of a state folder, by name. There are none if it has no such file. */
export function readClusters(stateDir: string): Result<Clusters, string> {
  const file = join(stateDir, stateFile);
  let text: string;
  try {
    text = readBytes(file).toString();
  } catch (error) {
    const missing = errnoCode(error) === 'ENOENT';
    return missing ? ok({}) : err(`cannot read ${file}: ${String(error)}`);
  }
  const clusters = parseClusters(text);
  return clusters.ok
    ? clusters
    : err(`${file} is damaged: repair it, or remove it together with the data beside it (${clusters.error})`);
}

function parseClusters(text: string): Result<Clusters, string> {
  const value = parseObject(text);
  if (value === null) return err('expected a JSON object');
  const clusters: Record<string, GeneratedCluster> = {};
  for (const [name, kept] of Object.entries(value)) {
    const cluster = checkCluster(kept, name);
    if (!cluster.ok) return cluster;
    clusters[name] = cluster.value;
  }
  return ok(clusters);
}

export function writeClusters(stateDir: string, clusters: Clusters): Result<void, string> {
  const file = join(stateDir, stateFile);
  const fresh = `${file}.${process.pid}.new`;
  try {
    makeFolder(stateDir);
    writeFileSync(fresh, `${JSON.stringify(clusters, null, 2)}\n`);
    renameSync(fresh, file);
    return ok(undefined);
  } catch (error) {
    const advice = 'choose a folder that you can write to with --state-dir';
    return err(`cannot save the cluster in ${stateDir}: ${advice} (${messageOf(error)})`);
  }
}
