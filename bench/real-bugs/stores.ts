/** The stores of the benchmark: how each is built on a release of its library, and the project that a search gets. */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { execa } from 'execa';
import { stringify } from 'yaml';
import { shellWord } from '../../src/base/shell/shell-word.ts';
import type { Library } from './bugs.ts';

/** Texts by their relative paths. */
type Files = Readonly<Record<string, string>>;

interface Recipe {
  readonly files: Files;
  /** Shell commands, which run in the folder of `files`. */
  readonly commands: readonly string[];
  /** Returns the files of a project that runs the store in `folder`. */
  project(folder: string): Files;
}

const sources = 'bench/real-bugs/stores';
const names = ['n1', 'n2', 'n3'];
const raftPorts = names.map((name) => `$CLUSTERCTL_PORT_${name.toUpperCase()}_RAFT`).join(' ');
const recipes: Readonly<Record<Library, (version: string) => Recipe>> = {
  hashicorp,
  etcd,
  'async-raft': () => rust('async-raft'),
  openraft: () => rust('openraft'),
  pysyncobj: (version) => python('pysyncobj', [`pysyncobj==${version}`], { snapshotEvery: 50 }, {}),
  // Under more load, the library repeats its appends until nothing is committed.
  raftos: (version) => python('raftos', [`raftos==${version}`, 'msgpack==1.1.0'], {}, { rate: '10/s' }),
};

/** Writes `kv.yaml` and what it needs into `project`. Builds the store below `cache` unless it is up to date there. */
export async function writeProject(library: Library, version: string, cache: string, project: string): Promise<void> {
  const recipe = recipes[library](version);
  const folder = join(cache, `${library}-${version}`);
  const stamp = join(folder, 'built');
  const digest = createHash('sha256').update(JSON.stringify(recipe)).digest('hex');
  if (!existsSync(stamp) || readFileSync(stamp, 'utf8') !== digest) {
    console.error(`bench: building ${library} ${version} in ${folder}`);
    writeFiles(folder, recipe.files);
    for (const command of recipe.commands) await execa(command, { cwd: folder, shell: true });
    writeFileSync(stamp, digest);
  }
  writeFiles(project, recipe.project(folder));
}

/** The example `hashicorp-raft`, with another release in `go.mod`. */
function hashicorp(version: string): Recipe {
  const example = filesIn('examples/chaos/hashicorp-raft');
  const { Procfile: procfile = '', 'clusterctl.yaml': settings = '', 'main.go': main = '' } = example;
  const modules = [
    `github.com/hashicorp/raft v${version}`,
    'github.com/hashicorp/raft-boltdb/v2 v2.2.2',
    'go.etcd.io/bbolt v1.4.3',
  ];
  return {
    files: {
      ...filesIn(`${sources}/hashicorp`),
      'main.go': main
        .replaceAll('node.CurrentTerm()', 'stat(node, "term")')
        .replaceAll('node.CommitIndex()', 'stat(node, "commit_index")'),
      'go.mod': `module kv\n\ngo 1.25.0\n\nrequire (\n${modules.join('\n')}\n)\n`,
    },
    commands: [
      'go build -mod=mod -o kv',
      // Go selects a later release if another module requires it.
      `test "$(go list -m -f '{{.Version}}' github.com/hashicorp/raft)" = v${version}`,
    ],
    project: (folder) => ({
      Procfile: procfile.replaceAll('./kv', shellWord(join(folder, 'kv'))),
      'clusterctl.yaml': settings,
      'kv.yaml': scenario({}),
    }),
  };
}

/** One member. conda-forge has no release after 3.4.16, and the interop tests pin the modules of a later one. */
function etcd(version: string): Recipe {
  const project = (folder: string): Files => ({
    'kv.yaml': stringify({ cluster: { members: 1, etcd: join(folder, 'env/bin/etcd') } }),
  });
  const check = `env/bin/etcd --version | grep -x 'etcd Version: ${version}'`;
  return version.startsWith('3.4.')
    ? { files: {}, commands: [`micromamba create -q -y -p ./env -c conda-forge etcd=${version}`, check], project }
    : {
        files: filesIn('test/interop/real-etcd/current'),
        commands: ['go build -mod=mod -o env/bin/etcd go.etcd.io/etcd/server/v3', check],
        project,
      };
}

/** `Cargo.toml` pins the releases. Both stores share one target folder, and so their compiled dependencies. */
function rust(program: string): Recipe {
  return {
    files: filesIn(`${sources}/rust`),
    commands: [`cargo build -q --locked --target-dir ../cargo --bin ${program}`, `cp ../cargo/debug/${program} kv`],
    project: (folder) => ({
      Procfile: procfileOf((name, at) => `${shellWord(join(folder, 'kv'))} "${dataOf(name)}" ${at + 1} ${raftPorts}`),
      'clusterctl.yaml': stringify({
        ...settingsOf({ snapshotEvery: 50, installed: 'installed a snapshot' }),
        processes: Object.fromEntries(names.map((name) => [name, { data: dataOf(name) }])),
      }),
      'kv.yaml': scenario({}),
    }),
  };
}

/** It declares no data folders: neither library syncs its log, and power failures would find only that. */
function python(library: string, packages: readonly string[], cluster: object, load: object): Recipe {
  return {
    files: filesIn(`${sources}/python`),
    commands: [`python3 -m pip install -q --upgrade --no-deps --target . ${packages.join(' ')}`],
    project(folder) {
      const program = shellWord(join(folder, `${library}_store.py`));
      return {
        Procfile: procfileOf((name) => `python3 ${program} "${dataOf(name)}" $PORT_RAFT ${raftPorts}`),
        'clusterctl.yaml': stringify(settingsOf(cluster)),
        'kv.yaml': scenario(load),
      };
    },
  };
}

function procfileOf(commandOf: (name: string, at: number) => string): string {
  return names.map((name, at) => `${name}: ${commandOf(name, at)}\n`).join('');
}

function dataOf(name: string): string {
  return `$CLUSTERCTL_STATE_DIR/${name}`;
}

function settingsOf(cluster: object): object {
  const status = { http: '/status', path: 'role', leader: 'Leader', candidate: 'Candidate', term: 'term' };
  return {
    defaults: { cwd: '.', ready: 'port', ports: ['raft'] },
    clusters: { kv: { members: names, ...status, commit: 'commit', ...cluster } },
  };
}

function scenario(load: object): string {
  const url = 'http://$NODE_HOST:$NODE_PORT/kv/$KEY';
  const http = {
    read: { request: `GET ${url}`, failed: [421] },
    write: { request: `PUT ${url}`, body: '$VALUE', failed: [421] },
  };
  return stringify({
    cluster: { procfile: 'Procfile' },
    load: { workload: 'register', nodes: 'kv', http, ...load },
    expect: { consistency: 'linearizable' },
  });
}

function filesIn(folder: string): Files {
  const paths = readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name));
  return Object.fromEntries(paths.toSorted().map((path) => [relative(folder, path), readFileSync(path, 'utf8')]));
}

function writeFiles(folder: string, files: Files): void {
  mkdirSync(folder, { recursive: true });
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
}
