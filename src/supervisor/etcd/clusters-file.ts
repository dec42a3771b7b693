/** The file in which generated clusters are kept from one start to the next: the ports and names of their members. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { replaceFile } from '../../base/files/replace-file.ts';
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
} from '../../base/json/json-check.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { messageOf } from '../../base/thrown.ts';
import { makeFolder } from '../make-folder.ts';
import type { GeneratedCluster, PeerLinks } from './members.ts';

/** People can read this file, and can safely delete it together with the folders beside the file. */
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

/** The clusters of a state folder, as one run knows them. A cluster that the run has loaded or saved comes from memory from then on. */
export class ClusterStore {
  readonly stateDir: string;
  readonly #makeFolder: () => void;
  readonly #own = new Map<string, GeneratedCluster>();

  /** `make` creates the folder if it is missing, and may throw. */
  constructor(stateDir: string, make = () => makeFolder(stateDir)) {
    this.stateDir = stateDir;
    this.#makeFolder = make;
  }

  get hasTls(): boolean {
    return this.#own.values().some(({ peers }) => peers.scheme === 'https');
  }

  /** Whether the run has clusters, and their file is gone. */
  get isFileMissing(): boolean {
    return this.#own.size > 0 && !hasClusters(this.stateDir);
  }

  /** Returns a cluster of the run without reading the file. */
  own(name: string): GeneratedCluster | undefined {
    return this.#own.get(name);
  }

  /** Returns the clusters of the run, and the clusters that other runs have saved in the folder. */
  read(): Result<Clusters, string> {
    const saved = readClusters(this.stateDir);
    return saved.ok ? ok({ ...saved.value, ...Object.fromEntries(this.#own) }) : saved;
  }

  /** Adds a cluster that was read from the file to the run's own clusters. */
  keep(name: string, cluster: GeneratedCluster): void {
    this.#own.set(name, cluster);
  }

  save(name: string, cluster: GeneratedCluster): Result<void, string> {
    const all = this.read();
    const written = all.ok ? writeClusters(this.stateDir, { ...all.value, [name]: cluster }, this.#makeFolder) : all;
    if (written.ok) this.keep(name, cluster);
    return written;
  }

  /** Writes the file again if it is gone, and if writing is possible. */
  restore(): void {
    if (this.isFileMissing) writeClusters(this.stateDir, Object.fromEntries(this.#own), this.#makeFolder);
  }
}

export function hasClusters(stateDir: string): boolean {
  return existsSync(join(stateDir, stateFile));
}

/** Returns the clusters of a state folder, by name. There are none if the folder has no such file. */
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

function writeClusters(stateDir: string, clusters: Clusters, make: () => void): Result<void, string> {
  const file = join(stateDir, stateFile);
  try {
    make();
    replaceFile(file, `${JSON.stringify(clusters, null, 2)}\n`);
    return ok(undefined);
  } catch (error) {
    const advice = 'choose a folder that you can write to with --state-dir';
    return err(`cannot save the cluster in ${stateDir}: ${advice} (${messageOf(error)})`);
  }
}
