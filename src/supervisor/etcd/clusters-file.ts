/** The file in which generated clusters are kept from one start to the next: the ports and names of their members. */
import { existsSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readBytes } from '../../base/files/text-file.ts';
import { errnoCode } from '../../base/go/errno.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { messageOf } from '../../base/thrown.ts';
import { makeFolder } from '../make-folder.ts';
import type { GeneratedCluster, MemberAddress, PeerLinks } from './members.ts';

/** People can read this file, and can safely delete it together with the folders beside it. */
const stateFile = 'clusters.json';

/** The links of a cluster whose record does not name any. */
const directLinks: PeerLinks = { route: 'direct', scheme: 'http' };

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
  return clusters === null
    ? err(`${file} is damaged: repair it, or remove it together with the data beside it`)
    : ok(clusters);
}

function parseClusters(text: string): Clusters | null {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    return null;
  }
  if (!isRecord(value)) return null;
  const clusters: Record<string, GeneratedCluster> = {};
  for (const [name, cluster] of Object.entries(value)) {
    const kept = isRecord(cluster) ? { peers: directLinks, ...cluster } : cluster;
    if (!isCluster(kept)) return null;
    clusters[name] = kept;
  }
  return clusters;
}

function isCluster(value: unknown): value is GeneratedCluster {
  return (
    isRecord(value) &&
    typeof value['token'] === 'string' &&
    Array.isArray(value['members']) &&
    value['members'].every(isMember) &&
    isPeerLinks(value['peers'])
  );
}

function isPeerLinks(value: unknown): value is PeerLinks {
  if (!isRecord(value)) return false;
  const { route, scheme } = value;
  return (route === 'direct' || route === 'fabric') && (scheme === 'http' || scheme === 'https');
}

function isMember(value: unknown): value is MemberAddress {
  if (!isRecord(value)) return false;
  return typeof value['name'] === 'string' && isPort(value['clientPort']) && isPort(value['peerPort']);
}

function isPort(value: unknown): value is number {
  return typeof value === 'number' && Number.isInteger(value) && value > 0 && value < 65_536;
}

function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Writes the clusters. Returns null, or the reason why they cannot be written. */
export function writeProblem(stateDir: string, clusters: Clusters): string | null {
  try {
    writeClusters(stateDir, clusters);
    return null;
  } catch (error) {
    const reason = messageOf(error);
    return `cannot keep the cluster in ${stateDir}: choose a folder that you can write to with --state-dir (${reason})`;
  }
}

export function writeClusters(stateDir: string, clusters: Clusters): void {
  makeFolder(stateDir);
  const file = join(stateDir, stateFile);
  const fresh = `${file}.${process.pid}.new`;
  writeFileSync(fresh, `${JSON.stringify(clusters, null, 2)}\n`);
  renameSync(fresh, file);
}
