/**
 * Checks the rules of this repository that no tool enforces: which folders may import which (ARCHITECTURE.md, "Folders"), the purity of the
 * cores, and words that do not belong in a finished file.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join, posix, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';

const root = fileURLToPath(new URL('..', import.meta.url));

function filesBelow(folder: string): string[] {
  return readdirSync(join(root, folder), { withFileTypes: true, recursive: true })
    .filter((entry) => entry.isFile() && /\.tsx?$/.test(entry.name))
    .map((entry) => relative(root, join(entry.parentPath, entry.name)).split(sep).join('/'));
}

const sources = filesBelow('src');
const allFiles = [...sources, ...filesBelow('test'), ...filesBelow('bench')];

/** The files that all parts of a member may import. */
const sharedByMember = ['api', 'member-metrics', 'paths', 'peers', 'ports', 'server-version'].map(
  (file) => `src/server/member/${file}.ts`,
);

/** The longest matching prefix decides a file's layer. A layer may import itself and the layers listed for it. */
const mayImport: Readonly<Record<string, readonly string[]>> = {
  'src/base': [],
  'src/launch': ['src/base'],
  'src/certificates': ['src/base'],
  // Both a member and the supervisor read files that people write.
  'src/files': ['src/certificates', 'src/base'],
  'src/proto': ['src/base'],
  // Both ends of a call share gRPC's framing and codes.
  'src/grpc': ['src/base'],
  'src/raft': ['src/proto', 'src/base'],
  'src/server/log': ['src/base'],
  'src/server/metrics': ['src/grpc', 'src/base'],
  'src/server/config': ['src/server/log', 'src/files', 'src/base'],
  'src/server/http2': ['src/base', 'src/grpc'],
  'src/server/grpc': ['src/server/http2', 'src/grpc', 'src/proto', 'src/base'],
  'src/server/storage': ['src/proto', 'src/base'],
  'src/server/mvcc': ['src/server/storage', 'src/proto', 'src/base'],
  'src/server/cluster': ['src/proto', 'src/base'],
  'src/server/watch': ['src/server/mvcc', 'src/proto', 'src/base'],
  'src/server/lease': ['src/server/mvcc', 'src/server/storage', 'src/base'],
  'src/server/auth': ['src/server/mvcc/key-range.ts', 'src/server/storage', 'src/grpc', 'src/proto', 'src/base'],
  // Passwords and signed tokens.
  'src/server/login': [
    'src/server/auth',
    'src/server/config',
    'src/server/log',
    'src/grpc',
    'src/files',
    'src/proto',
    'src/base',
  ],
  'src/server/apply': [
    'src/server/mvcc',
    'src/server/lease',
    'src/server/auth',
    'src/server/storage',
    'src/server/cluster',
    'src/grpc',
    'src/proto',
    'src/base',
  ],
  // Consensus knows neither the state that the log leads to nor the upkeep. The state knows consensus, and upkeep knows both.
  'src/server/member/consensus': [
    ...sharedByMember,
    'src/server/cluster',
    'src/server/storage/wal/wal.ts',
    'src/server/log',
    'src/server/config',
    'src/grpc',
    'src/raft',
    'src/proto',
    'src/base',
  ],
  'src/server/member/state': [
    'src/server/member/consensus',
    ...sharedByMember,
    'src/server/apply',
    'src/server/lease',
    'src/server/watch',
    'src/server/auth',
    'src/server/login/bcrypt.ts',
    'src/server/mvcc',
    'src/server/cluster',
    'src/server/storage',
    'src/server/log',
    'src/server/config',
    'src/grpc',
    'src/proto',
    'src/base',
  ],
  'src/server/member/upkeep': [
    'src/server/member/consensus/api.ts',
    ...['api', 'log-lines', 'own-requests', 'state'].map((file) => `src/server/member/state/${file}.ts`),
    ...sharedByMember,
    'src/server/apply/response.ts',
    'src/server/mvcc',
    'src/server/cluster',
    'src/server/storage/backend',
    'src/server/log',
    'src/server/config',
    'src/grpc',
    'src/proto',
    'src/base',
  ],
  'src/server/member': [
    'src/server/apply',
    'src/server/lease',
    'src/server/watch',
    'src/server/auth',
    'src/server/mvcc',
    'src/server/cluster',
    'src/server/storage',
    'src/server/metrics',
    'src/server/log',
    'src/server/config',
    'src/grpc',
    'src/raft',
    'src/proto',
    'src/base',
  ],
  // Implements what a member asks the others over the network (member/peers.ts).
  'src/server/peer': [
    'src/server/member',
    'src/certificates',
    'src/files/authorities.ts',
    'src/server/cluster',
    'src/server/log',
    'src/grpc',
    'src/proto',
    'src/base',
  ],
  // Recipes on top of the API, which the services offer them in process.
  'src/server/concurrency': ['src/grpc', 'src/proto', 'src/base'],
  'src/server/grpc/services': [
    'src/server/grpc',
    'src/server/concurrency',
    'src/server/member',
    'src/server/apply',
    'src/server/watch',
    'src/server/auth',
    'src/server/mvcc',
    'src/server/cluster',
    'src/grpc',
    'src/proto',
    'src/base',
  ],
  'src/server/gateway': [
    'src/server/grpc',
    'src/server/http2',
    'src/server/member',
    'src/server/metrics',
    'src/server/mvcc',
    'src/server/cluster',
    'src/grpc',
    'src/proto',
    'src/base',
  ],
  'src/server': [
    'src/server',
    'src/launch',
    'src/certificates',
    'src/raft',
    'src/grpc',
    'src/proto',
    'src/files',
    'src/base',
  ],
  'src/sim': ['src/server', 'src/raft', 'src/grpc', 'src/proto', 'src/base'],
  'src/supervisor': ['src/client/member-probe.ts', 'src/files', 'src/base'],
  'src/client': ['src/certificates', 'src/grpc', 'src/proto', 'src/files', 'src/base'],
  // Faults that change a cluster tell etcd's errors apart.
  'src/chaos': ['src/supervisor', 'src/client', 'src/grpc/status.ts', 'src/files', 'src/base'],
  'src/chaos/check': ['src/files/problem.ts', 'src/base'],
  // Clients of etcd, which know nothing of the supervisor.
  'src/chaos/load': ['src/chaos/clock.ts', 'src/client', 'src/grpc', 'src/proto', 'src/base'],
  // etcd's tools: what they share, the one for files, which uses the member's own code for them, and the client.
  'src/cobra': [
    'src/launch',
    'src/server/log',
    'src/server/member/server-version.ts',
    'src/supervisor/output/display-width.ts',
    'src/supervisor/process/direct-command.ts',
    'src/base',
  ],
  'src/etcdutl': ['src/cobra', 'src/server', 'src/proto', 'src/base'],
  'src/etcdctl': [
    'src/launch',
    'src/certificates',
    'src/cobra',
    'src/client',
    'src/server/concurrency',
    ...['json', 'peer-urls'].map((file) => `src/server/cluster/${file}.ts`),
    'src/server/member/server-version.ts',
    'src/proto',
    'src/files',
    'src/base',
  ],
  // Takes only types and pure models from the supervisor and the faults.
  'src/dashboard': ['src/supervisor', 'src/chaos', 'src/base'],
  // Whoever runs something calls this: the command line, and the host of the library.
  'src/run': [
    'src/launch',
    'src/server/restore/restore.ts',
    'src/certificates',
    'src/chaos/fabric',
    'src/chaos/faults',
    'src/supervisor',
    'src/client',
    'src/files',
    'src/base',
  ],
  // Carries out scenarios, each on a run of its own.
  'src/chaos-run': ['src/run', 'src/chaos', 'src/supervisor', 'src/client', 'src/files', 'src/base'],
  // Programs import this. It asks a supervisor, as the commands do.
  'src/library': [
    'src/launch',
    'src/chaos/check/time-axis.ts',
    ...['cast', 'command', 'parse-links', 'parse-resources', 'view'].map((file) => `src/chaos/faults/${file}.ts`),
    'src/chaos/load',
    'src/chaos-run/judge.ts',
    'src/supervisor',
    'src/base',
  ],
  'src/library/host.ts': [
    'src/library/api.ts',
    'src/library/host-protocol.ts',
    'src/run',
    'src/supervisor',
    'src/base',
  ],
  'src/cli': [
    'src/launch',
    'src/chaos-run',
    'src/run',
    'src/dashboard',
    'src/chaos',
    'src/supervisor',
    'src/client',
    'src/files',
    'src/base',
  ],
};

const pureFolders = [
  'src/base',
  'src/proto',
  'src/grpc',
  'src/raft',
  'src/server/mvcc',
  'src/server/apply',
  'src/server/lease',
  'src/server/watch',
  'src/server/auth',
  'src/server/concurrency',
  ...['call-failure', 'endpoint', 'lease-schedule', 'retry', 'watch-cursor'].map((file) => `src/client/${file}.ts`),
  // All but ids.ts, which needs SHA-1.
  ...[
    'bootstrap',
    'compatibility',
    'conf-state',
    'initial-members',
    'json',
    'member',
    'membership',
    'peer-urls',
    'replacement',
    'standalone',
    'url-equality',
    'v2-store',
    'versions',
  ].map((file) => `src/server/cluster/${file}.ts`),
  ...['command', 'complete', 'csv', 'flags', 'interpret', 'parse-flags', 'usage'].map((file) => `src/cobra/${file}.ts`),
  'src/etcdctl/printers',
  ...[
    'command-end',
    'compare',
    'flags',
    'help',
    'key-range',
    'load-report',
    'numbers',
    'tab-columns',
    'typed-words',
  ].map((file) => `src/etcdctl/${file}.ts`),
  'src/etcdctl/commands/watch-words.ts',
  'src/supervisor/procfile',
  'src/supervisor/export',
  'src/supervisor/env-file',
  'src/dashboard/input',
  'src/dashboard/view-model',
  'src/dashboard/tour',
  ...[
    'campaigns',
    'cluster-progress',
    'event-text',
    'format',
    'leader-periods',
    'leadership',
    'links',
    'member-facts',
    'metrics-text',
    'process-names',
    'raft-lines',
    'run-events',
    'sharing',
    'zap',
  ].map((file) => `src/supervisor/observe/${file}.ts`),
  'src/chaos/check',
  ...[
    'chronicle',
    'elections',
    'junit',
    'load-series',
    'markup',
    'report-failure',
    'report-run',
    'result',
    'story',
    'summary',
  ].map((file) => `src/chaos/evidence/${file}.ts`),
  ...['changes', 'replay'].map((file) => `src/chaos/recording/${file}.ts`),
  ...['api', 'choice', 'keys', 'outcome', 'pace', 'parts', 'plan', 'values', 'write-facts'].map(
    (file) => `src/chaos/load/${file}.ts`,
  ),
  ...['leaderless', 'record', 'scenario', 'schedule', 'sides'].map((file) => `src/chaos/scenario/${file}.ts`),
  ...[
    'cast',
    'check-command',
    'command',
    'compose',
    'cut',
    'effects',
    'limits',
    'links',
    'parse',
    'parse-cluster',
    'parse-links',
    'parse-members',
    'parse-resources',
    'plan',
    'plan-links',
    'plan-members',
    'plan-procedures',
    'view',
    'wal-records',
    'words',
  ].map((file) => `src/chaos/faults/${file}.ts`),
];
/** Implements the interfaces of `src/base` with the clock and the randomness of Node. */
const impureFile = 'src/base/node-ports.ts';
const impure =
  /\b(?:setTimeout|setInterval|setImmediate|queueMicrotask|Math\.random|Date\.now|new Date|performance\.now|process\.(?:env|hrtime|nextTick))\b/;

function layerOf(file: string): string {
  const layers = Object.keys(mayImport).filter((layer) => file === layer || file.startsWith(`${layer}/`));
  const layer = layers.sort((a, b) => b.length - a.length)[0];
  if (layer === undefined) throw new Error(`${file} belongs to no layer: add it to the import matrix`);
  return layer;
}

function importsOf(file: string): string[] {
  const text = readFileSync(join(root, file), 'utf8');
  const statements = text.matchAll(/^(?:import|export)\s(?:[^;'"]*?\sfrom\s)?'([^']+)'/gm);
  const calls = text.matchAll(/\bimport\('([^']+)'\)/g);
  return [...statements, ...calls].map((match) => match[1] ?? '');
}

/** Returns the files that a file imports, for their types or for more, by their paths. */
function neededBy(file: string): string[] {
  return importsOf(file)
    .filter((specifier) => specifier.startsWith('.'))
    .map((specifier) => posix.join(dirname(file), specifier));
}

/** Returns the folders of `src` that the files of one of them import. */
function foldersNeededBy(folder: string): string[] {
  const needed = sources.filter((file) => within(file, folder)).flatMap(neededBy);
  return [...new Set(needed.map(folderOf))].filter((other) => other !== folder);
}

/** Returns the folder of `src` that a file is in, at any depth. */
function folderOf(file: string): string {
  return file.split('/').slice(0, 2).join('/');
}

/** Returns the cycles that a depth-first search meets, each as the files or folders on it. */
function cyclesAmong(all: readonly string[], neededBy: (one: string) => readonly string[]): string[] {
  const cycles: string[] = [];
  const done = new Set<string>();
  const path: string[] = [];
  const visit = (one: string) => {
    if (path.includes(one)) cycles.push([...path.slice(path.indexOf(one)), one].join(' → '));
    if (done.has(one) || path.includes(one)) return;
    path.push(one);
    for (const needed of neededBy(one)) visit(needed);
    path.pop();
    done.add(one);
  };
  for (const one of all) visit(one);
  return cycles;
}

function within(target: string, allowed: string): boolean {
  return target === allowed || target.startsWith(`${allowed}/`);
}

describe('the source tree', () => {
  it('imports point down only', () => {
    const violations: string[] = [];
    for (const file of sources) {
      const layer = layerOf(file);
      const allowed = [layer, ...(mayImport[layer] ?? [])];
      for (const specifier of importsOf(file)) {
        if (!specifier.startsWith('.')) continue;
        const target = posix.join(dirname(file), specifier);
        if (!allowed.some((prefix) => within(target, prefix))) violations.push(`${file} imports ${target}`);
      }
    }
    expect(violations).toEqual([]);
  });

  it('has no files that import each other in a circle', () => {
    expect(cyclesAmong(allFiles, neededBy)).toEqual([]);
  });

  it('has no folders of src that import each other in a circle', () => {
    expect(cyclesAmong([...new Set(sources.map(folderOf))], foldersNeededBy)).toEqual([]);
  });

  it('pure folders touch no I/O, clock, randomness or environment', () => {
    const violations: string[] = [];
    const isPure = (file: string) => file !== impureFile && pureFolders.some((folder) => within(file, folder));
    for (const file of sources.filter(isPure)) {
      for (const specifier of importsOf(file)) {
        if (!specifier.startsWith('.')) violations.push(`${file} imports ${specifier}`);
      }
      const code = readFileSync(join(root, file), 'utf8').replace(/\/\*[\s\S]*?\*\/|\/\/.*$/gm, '');
      const found = impure.exec(code);
      if (found !== null) violations.push(`${file} uses ${found[0]}`);
    }
    expect(violations).toEqual([]);
  });

  it('has no barrels, default exports or unfinished business', () => {
    const violations: string[] = [];
    for (const file of sources) {
      const text = readFileSync(join(root, file), 'utf8');
      if (posix.basename(file) === 'index.ts') violations.push(`${file} is a barrel`);
      if (/^export default/m.test(text)) violations.push(`${file} has a default export`);
      if (/\b(?:TODO|FIXME|XXX|HACK)\b/.test(text)) violations.push(`${file} holds unfinished business`);
    }
    expect(violations).toEqual([]);
  });

  it('has every file that the pages for its developers name', () => {
    const files = ['src', 'test', 'scripts', 'bench'].flatMap((folder) =>
      readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' }).map((file) => `/${folder}/${file}`),
    );
    for (const page of ['ARCHITECTURE.md', 'CONTRIBUTING.md']) {
      const named = readFileSync(join(root, page), 'utf8').match(/[a-z\d./-]+\.(?:tsx?|mjs)\b/g) ?? [];
      expect(named.length).toBeGreaterThan(5);
      expect(named.filter((name) => !files.some((file) => file.endsWith(`/${name}`)))).toEqual([]);
    }
  });

  it('every exported name is used outside its file or by a test', () => {
    const texts = new Map(allFiles.map((file) => [file, readFileSync(join(root, file), 'utf8')]));
    const words = new Map<string, Set<string>>();
    for (const [file, text] of texts) {
      for (const word of new Set(text.match(/[A-Za-z_$][\w$]*/g))) {
        const files = words.get(word) ?? new Set<string>();
        files.add(file);
        words.set(word, files);
      }
    }
    const unused: string[] = [];
    for (const file of sources) {
      for (const match of (texts.get(file) ?? '').matchAll(
        /^export (?:async )?(?:function|const|class)\*? ([\w$]+)/gm,
      )) {
        const name = match[1] ?? '';
        if ((words.get(name)?.size ?? 0) < 2) unused.push(`${file}: ${name}`);
      }
    }
    expect(unused).toEqual([]);
  });

  it('every package is bundled, so that users install nothing, and none is declared in vain', () => {
    const manifest: {
      readonly dependencies?: unknown;
      readonly devDependencies: Readonly<Record<string, string>>;
      readonly optionalDependencies: Readonly<Record<string, string>>;
    } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
    const packageOf = (specifier: string) =>
      specifier
        .split('/')
        .slice(0, specifier.startsWith('@') ? 2 : 1)
        .join('/');
    const packagesOf = (files: readonly string[]) =>
      new Set(
        files
          .flatMap(importsOf)
          .filter((specifier) => !/^(?:\.|node:)/.test(specifier))
          .map(packageOf),
      );
    // Terminals need native code, which cannot be bundled.
    expect(Object.keys(manifest.optionalDependencies)).toEqual(['@lydell/node-pty']);
    const declared = Object.keys({ ...manifest.devDependencies, ...manifest.optionalDependencies });
    expect(manifest.dependencies).toBeUndefined();
    expect([...packagesOf(sources)].filter((name) => !declared.includes(name))).toEqual([]);
    const used = packagesOf([...allFiles, 'scripts/build.mjs']);
    const tools = ['@biomejs/biome', 'typescript', '@types/node', '@types/react'];
    expect(declared.filter((name) => !used.has(name) && !tools.includes(name))).toEqual([]);
  });
});
