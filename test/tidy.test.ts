/**
 * Checks the repository rules that no tool enforces: which folders may import which (ARCHITECTURE.md, "Folders"), the
 * purity of the cores, and words that do not belong in a finished file.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join, posix, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';

const root = fileURLToPath(new URL('..', import.meta.url));

function filesBelow(folder: string): string[] {
  return readdirSync(join(root, folder), { withFileTypes: true, recursive: true })
    .filter((entry) => entry.isFile() && /\.tsx?$/.test(entry.name))
    .map((entry) => relative(root, join(entry.parentPath, entry.name)).split(sep).join('/'));
}

const shipped = filesBelow('src');
/** The simulator keeps the rules of the code that it runs. */
const sources = [...shipped, ...filesBelow('test/simulator').filter((file) => !file.endsWith('.test.ts'))];
const allFiles = [...shipped, ...filesBelow('test'), ...filesBelow('bench')];

/** The files that all parts of a member may import. */
const sharedByMember = ['api', 'member-metrics', 'paths', 'peers', 'ports'].map(
  (file) => `src/server/member/${file}.ts`,
);

/**
 * The folders of `src`. Each folder imports only later folders. The member and the supervisor do not import each other.
 */
const folders = ['cli', 'library', 'ui', 'chaos', 'run', 'faults', 'supervisor', 'server', 'etcd', 'base'];

/** The files of `src/etcd` that say what a member is, for code that only watches members. */
const aboutMembers = ['admin-protocol', 'member-endpoint', 'member-status'].map((file) => `src/etcd/${file}.ts`);

/** The releases, recoveries and alarms that a member can have. Everything above `src/base` may import these files. */
const memberChoices = ['src/etcd/releases.ts', 'src/etcd/recovery.ts', 'src/etcd/alarms.ts'];

/**
 * The longest matching prefix decides a file's layer. A layer may import itself and the layers listed for that layer.
 * The layers within `src/base` must be listed individually.
 */
const mayImport: Readonly<Record<string, readonly string[]>> = {
  'src/base': [],
  'src/base/launch': ['src/base'],
  'src/base/certificates': ['src/base'],
  // Both a member and the supervisor read files that people write.
  'src/base/files': ['src/base/certificates', 'src/base'],
  'src/etcd': ['src/base'],
  'src/etcd/proto': ['src/base'],
  // Both ends of a call share gRPC's framing and codes.
  'src/etcd/grpc': ['src/base'],
  'src/server/raft': ['src/etcd/proto', 'src/base'],
  'src/server/log': ['src/etcd/proto/json-syntax.ts', 'src/base'],
  'src/server/metrics': ['src/etcd/grpc', 'src/base'],
  'src/server/config': ['src/server/log', 'src/base/files', 'src/base'],
  'src/server/http2': ['src/base', 'src/etcd/grpc'],
  'src/server/grpc': ['src/server/http2', 'src/etcd/grpc', 'src/etcd/proto', 'src/base'],
  'src/server/storage': ['src/etcd/proto', 'src/base'],
  'src/server/mvcc': ['src/server/storage', 'src/etcd/proto', 'src/base'],
  'src/server/cluster': ['src/etcd/proto', 'src/base'],
  'src/server/watch': ['src/server/mvcc', 'src/etcd/proto', 'src/base'],
  'src/server/lease': ['src/server/mvcc', 'src/server/storage', 'src/base'],
  'src/server/auth': [
    'src/server/mvcc/key-range.ts',
    'src/server/storage',
    'src/etcd/grpc',
    'src/etcd/proto',
    'src/base',
  ],
  // Passwords and signed tokens.
  'src/server/login': [
    'src/server/auth',
    'src/server/config',
    'src/server/log',
    'src/etcd/grpc',
    'src/base/files',
    'src/etcd/proto',
    'src/base',
  ],
  'src/server/apply': [
    'src/server/mvcc',
    'src/server/lease',
    'src/server/auth',
    'src/server/storage',
    'src/server/cluster',
    'src/etcd/grpc',
    'src/etcd/proto',
    'src/base',
  ],
  // Dependencies point from upkeep to the state to consensus, never the other way.
  'src/server/member/consensus': [
    ...sharedByMember,
    'src/server/cluster',
    'src/server/storage/wal/wal.ts',
    'src/server/log',
    'src/server/config',
    'src/etcd/grpc',
    'src/server/raft',
    'src/etcd/proto',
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
    'src/etcd/grpc',
    'src/etcd/proto',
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
    'src/etcd/grpc',
    'src/etcd/proto',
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
    'src/etcd/grpc',
    'src/server/raft',
    'src/etcd/proto',
    'src/base',
  ],
  // Implements a member's requests to its peers (member/peers.ts).
  'src/server/peer': [
    ...aboutMembers,
    'src/server/member',
    'src/base/certificates',
    'src/base/files/authorities.ts',
    'src/server/cluster',
    'src/server/log',
    'src/etcd/grpc',
    'src/etcd/proto',
    'src/base',
  ],
  // Recipes on top of the API, which the services offer to the recipes in process.
  'src/server/concurrency': ['src/etcd/grpc', 'src/etcd/proto', 'src/base'],
  'src/server/grpc/services': [
    'src/server/grpc',
    'src/server/concurrency',
    'src/server/member',
    'src/server/apply',
    'src/server/watch',
    'src/server/auth',
    'src/server/mvcc',
    'src/server/cluster',
    'src/etcd/grpc',
    'src/etcd/proto',
    'src/base',
  ],
  'src/server/gateway': [
    'src/server/grpc',
    'src/server/http2',
    'src/server/member',
    'src/server/metrics',
    'src/server/mvcc',
    'src/server/cluster',
    'src/etcd/grpc',
    'src/etcd/proto',
    'src/base',
  ],
  // Proxies, and members that use discovery, are clients of other etcds.
  'src/server/proxy': ['src/server', 'src/etcd', 'src/base/files', 'src/base'],
  'src/server/discovery': ['src/server', 'src/etcd', 'src/base'],
  'src/server': [
    ...aboutMembers,
    'src/base/launch',
    'src/base/certificates',
    'src/etcd/grpc',
    'src/etcd/proto',
    'src/base/files',
    'src/base',
  ],
  'test/support/member/bolt-check.ts': ['src/server/storage'],
  'test/support/member/kv-requests.ts': ['src/etcd/proto'],
  'test/simulator': [
    'src/server',
    'src/etcd/client',
    'src/etcd/grpc',
    'src/etcd/proto',
    'src/base',
    'test/support/member/bolt-check.ts',
    'test/support/member/kv-requests.ts',
  ],
  'src/supervisor': [...aboutMembers, 'src/etcd/client/member-probe.ts', 'src/base/files', 'src/base'],
  'src/etcd/client': [
    ...aboutMembers,
    'src/base/certificates',
    'src/etcd/grpc',
    'src/etcd/proto',
    'src/base/files',
    'src/base',
  ],
  // Faults that change a cluster tell etcd's errors apart, and the relay reads etcd's writes.
  'src/faults': [
    ...aboutMembers,
    ...['frame', 'hpack-decoder'].map((file) => `src/server/http2/${file}.ts`),
    'src/server/restore/restore.ts',
    'src/supervisor',
    'src/etcd/client',
    'src/etcd/grpc',
    'src/etcd/proto',
    'src/base/files',
    'src/base',
  ],
  'src/chaos': [...aboutMembers, 'src/faults', 'src/supervisor', 'src/etcd/client', 'src/base/files', 'src/base'],
  'src/chaos/history': ['src/base/files/problem.ts', 'src/base'],
  // Clients of etcd and other stores, which know nothing of the supervisor.
  'src/chaos/load': [
    ...aboutMembers,
    'src/chaos/history',
    'src/chaos/clock.ts',
    'src/etcd/client',
    'src/etcd/grpc',
    'src/etcd/proto',
    'src/base',
  ],
  // etcd's tools: their shared code, etcdutl, which uses the member's own code for its files, and etcdctl.
  'src/cli/etcd-tools/cobra': [
    'src/base/launch',
    'src/server/log',
    'src/supervisor/process/direct-command.ts',
    'src/base',
  ],
  'src/cli/etcd-tools/etcdutl': ['src/cli/etcd-tools/cobra', 'src/server', 'src/etcd/proto', 'src/base'],
  'src/cli/etcd-tools/etcdctl': [
    'src/base/launch',
    'src/base/certificates',
    'src/cli/etcd-tools/cobra',
    'src/etcd/client',
    'src/etcd/member-endpoint.ts',
    'src/server/concurrency',
    ...['json', 'peer-urls'].map((file) => `src/server/cluster/${file}.ts`),
    'src/etcd/proto',
    'src/base/files',
    'src/base',
  ],
  // Takes only types and pure models from the supervisor and the faults.
  'src/ui': [...aboutMembers, 'src/supervisor', 'src/chaos', 'src/faults', 'src/base'],
  // Used by the command line and by the library's host.
  'src/run': [
    ...aboutMembers,
    'src/base/launch',
    'src/base/certificates',
    'src/server/restore/restore.ts',
    'src/faults',
    'src/supervisor',
    'src/etcd/client',
    'src/etcd/grpc/status.ts',
    'src/etcd/proto/etcdserverpb-maintenance.ts',
    'src/etcd/proto/methods.ts',
    'src/base/files',
    'src/base',
  ],
  // Carries out scenarios, each on a run of its own.
  'src/chaos/runner': [
    ...aboutMembers,
    'src/server/config/flags.ts',
    'src/run',
    'src/chaos',
    'src/faults',
    'src/supervisor',
    'src/etcd/client',
    'src/base/files',
    'src/base',
  ],
  'src/chaos/search': [
    ...aboutMembers,
    'src/run',
    'src/chaos',
    'src/faults',
    'src/supervisor',
    'src/base/files',
    'src/base/launch',
    'src/base',
  ],
  // Programs import the library. The library asks a supervisor, as the commands do.
  'src/library': [
    'src/base/launch',
    'src/chaos/history/time-axis.ts',
    ...expandBraces('src/faults/model/{kind,link-words,target-resolver,words}.ts'),
    ...expandBraces('src/faults/{planning/bare-share,planning/parse,table}.ts'),
    'src/chaos/load',
    'src/chaos/result/result.ts',
    'src/chaos/runner/judge.ts',
    'src/chaos/runner/test-judge.ts',
    'src/chaos/runner/faults/heal-wait.ts',
    'src/chaos/runner/expect/history-checks.ts',
    'src/run/etcd/reset.ts',
    'src/supervisor',
    'src/base',
  ],
  'src/library/member-host.ts': ['src/library/host-loop.ts', 'src/server', 'src/base'],
  'src/library/host-loop.ts': [
    'src/chaos/clock.ts',
    'src/chaos/runner/test-judge.ts',
    'src/library/api.ts',
    'src/library/host-protocol.ts',
    'src/library/summary-recorder.ts',
    'src/run',
    'src/supervisor',
    'src/base/files/piped-files.ts',
    'src/base',
  ],
  // These two files run in the host, and in `clusterctl test`.
  'src/library/summary-recorder.ts': [
    'src/chaos/runner/logs',
    'src/library/summary.ts',
    'src/run',
    'src/supervisor',
    'src/base',
  ],
  'src/library/summary.ts': ['src/chaos/result/result.ts', 'src/chaos/runner/logs', 'src/supervisor', 'src/base'],
  'src/cli/export/snapshot.ts': ['src/server/restore/restore.ts', 'src/base'],
  'src/cli': [
    'src/library',
    'src/base/launch',
    ...aboutMembers,
    'src/run',
    'src/ui',
    'src/chaos',
    'src/faults',
    'src/supervisor',
    'src/etcd/client',
    'src/base/files',
    'src/base',
  ],
};

/**
 * These folders and files import no packages. Other files whose first comment says "Pure." may import packages that
 * only compute.
 */
const pureFolders = [
  ...memberChoices,
  'src/base',
  ...aboutMembers,
  'src/etcd/proto',
  'src/etcd/grpc',
  'src/server/raft',
  'src/server/mvcc',
  'src/server/apply',
  'src/server/lease',
  'src/server/watch',
  'src/server/auth',
  'src/server/concurrency',
  'src/server/discovery/roster.ts',
  ...[
    'balancer',
    'credentials',
    'forward',
    'namespace',
    'ordering',
    'read-cache',
    'watch-call',
    'watch-feeds',
    'watch-streams',
  ].map((file) => `src/server/proxy/${file}.ts`),
  ...['call-failure', 'endpoint', 'key-range', 'lease-schedule', 'retry', 'watch-cursor'].map(
    (file) => `src/etcd/client/${file}.ts`,
  ),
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
    'v2-requests',
    'v2-store',
    'versions',
  ].map((file) => `src/server/cluster/${file}.ts`),
  'src/cli/etcd-tools/cobra/complete.ts',
  'src/cli/etcd-tools/etcdctl/printers',
  ...['command-end', 'compare', 'flags', 'grouped-help', 'help', 'load-report', 'numbers', 'typed-words'].map(
    (file) => `src/cli/etcd-tools/etcdctl/${file}.ts`,
  ),
  'src/cli/etcd-tools/etcdctl/commands/watch-words.ts',
  'src/supervisor/procfile',
  'src/supervisor/export',
  'src/supervisor/env-file',
  'src/ui/input',
  'src/ui/view-model',
  'src/ui/tour',
  ...[
    'campaigns',
    'current-lag',
    'claims',
    'cluster-progress',
    'declared-leadership',
    'event-text',
    'format',
    'leader-timeline',
    'leadership',
    'links',
    'member-facts',
    'metrics-text',
    'process-names',
    'raft-lines',
    'run-events',
    'upgrade',
    'zap',
  ].map((file) => `src/supervisor/observe/${file}.ts`),
  'src/chaos/atomic',
  'src/chaos/races',
  'src/chaos/history',
  ...[
    'causes',
    'chronicle',
    'elections',
    'junit',
    'load-series',
    'markup',
    'report-run',
    'story',
    'summary',
    'time-scale',
  ].map((file) => `src/chaos/evidence/${file}.ts`),
  'src/chaos/runner/probes/probe-tally.ts',
  'src/chaos/runner/clusters/no-leader.ts',
  ...expandBraces('src/chaos/runner/faults/{timeline,downtime,outages}.ts'),
  ...['changes', 'replay'].map((file) => `src/chaos/recording/${file}.ts`),
  ...['api', 'choice', 'keys', 'outcome', 'pace', 'parts', 'plan', 'values'].map(
    (file) => `src/chaos/load/etcd/${file}.ts`,
  ),
  'src/chaos/load/write-facts.ts',
  ...[
    'addressees',
    'member-references',
    'member-state',
    'names',
    'record',
    'references',
    'remote',
    'scenario',
    'schedule',
    'sides',
    'slips',
  ].map((file) => `src/chaos/scenario/${file}.ts`),
  'src/chaos/result',
  'src/faults/planning',
  'src/faults/elections',
  'src/faults/model',
  ...expandBraces(
    'src/faults/{links/compose,kinds/healing-verbs,remote/commands,remote/ready-made,etcd/wal-records}.ts',
  ),
];
/** The parts of `src/base` that use Node's clock, files or processes, or a package. */
const impureParts = [
  'certificates',
  'files',
  'launch',
  'system',
  'async/deadline.ts',
  'text/display-width.ts',
  'evaluate.ts',
  'http/http-request.ts',
  'node-ports.ts',
  'own-files.ts',
  'async/pause.ts',
  'async/poll-until.ts',
  'shell/shell.ts',
  'async/within.ts',
]
  .map((part) => `src/base/${part}`)
  .concat('src/supervisor/export/yaml-file.ts');
const impure =
  /\b(?:setTimeout|setInterval|setImmediate|queueMicrotask|Math\.random|Date\.now|new Date(?!\([^)])|performance\.now|process\.(?:env|hrtime|nextTick))\b/;
const impureModule = /^(?:execa|node:(?:child_process|dgram|dns|fs|http|net|os|timers|tls|worker_threads))/;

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

/** Returns the folder of `src` that a file is in, at any depth. */
function folderOf(file: string): string {
  return file.split('/')[1] ?? '';
}

/** Returns the cycles that a depth-first search meets, each as the files on the cycle. */
function cyclesAmong(all: readonly string[], neededBy: (node: string) => readonly string[]): string[] {
  const cycles: string[] = [];
  const done = new Set<string>();
  const path: string[] = [];
  const visit = (node: string) => {
    if (path.includes(node)) cycles.push([...path.slice(path.indexOf(node)), node].join(' → '));
    if (done.has(node) || path.includes(node)) return;
    path.push(node);
    for (const needed of neededBy(node)) visit(needed);
    path.pop();
    done.add(node);
  };
  for (const node of all) visit(node);
  return cycles;
}

/** Turns `a/{b,c}.ts` into `a/b.ts` and `a/c.ts`. */
function expandBraces(path: string): string[] {
  const [braces, choices = ''] = /\{(.*?)\}/.exec(path) ?? [];
  return braces === undefined
    ? [path]
    : choices.split(',').flatMap((choice) => expandBraces(path.replace(braces, choice)));
}

function within(target: string, allowed: string): boolean {
  return target === allowed || target.startsWith(`${allowed}/`);
}

describe('the source tree', () => {
  it('imports point down only', () => {
    const violations: string[] = [];
    for (const file of sources) {
      const layer = layerOf(file);
      const allowed = [layer, ...(mayImport[layer] ?? []), ...(within(layer, 'src/base') ? [] : memberChoices)];
      for (const specifier of importsOf(file)) {
        if (!specifier.startsWith('.')) continue;
        const target = posix.join(dirname(file), specifier);
        const covers = (prefix: string) =>
          prefix === 'src/base' ? layerOf(target) === prefix : within(target, prefix);
        if (!allowed.some(covers)) violations.push(`${file} imports ${target}`);
      }
    }
    expect(violations).toEqual([]);
  });

  it('has a search engine that imports no phase, and phases that do not import each other', () => {
    const phaseOf = (file: string) => /^src\/chaos\/phases\/([\w-]+)\//.exec(file)?.[1];
    const importsOtherPhase = (file: string) =>
      neededBy(file).some((target) => ![undefined, phaseOf(file)].includes(phaseOf(target)));
    expect(sources.filter((file) => /^src\/chaos\/\w+\//.test(file) && importsOtherPhase(file))).toEqual([]);
  });

  it.each(['src/chaos', 'src/chaos/runner', 'src/faults', 'src/faults/protocols', 'src/run', 'src/run/isolation'])(
    'has no import cycles among the subfolders of %s',
    (parent) => {
      const subfoldersOf = (files: readonly string[]) => [
        ...new Set(files.flatMap((file) => new RegExp(`^${parent}/[^/]+(?=/)`).exec(file) ?? [])),
      ];
      const importedBy = (folder: string) =>
        subfoldersOf(filesBelow(folder).flatMap(neededBy)).filter((other) => other !== folder);
      expect(cyclesAmong(subfoldersOf(shipped), importedBy)).toEqual([]);
    },
  );

  it('has parts of isolation that import only the parts below them', () => {
    const parts = ['routing', 'files', 'servers', 'policy'];
    const levelOf = (file: string) => parts.findIndex((part) => within(file, `src/run/isolation/${part}`));
    const importsUpwards = (file: string) =>
      neededBy(file).some((target) => within(target, 'src/run/isolation') && levelOf(target) < levelOf(file));
    expect(filesBelow('src/run/isolation').filter(importsUpwards)).toEqual([]);
  });

  it('uses only one class of isolation elsewhere', () => {
    const matchesIn = (files: readonly string[], pattern: RegExp) =>
      files.flatMap((file) => readFileSync(join(root, file), 'utf8').match(pattern) ?? []);
    const classes = matchesIn(filesBelow('src/run/isolation'), /(?<=^export class )\w+/gm);
    const others = shipped.filter((file) => !within(file, 'src/run/isolation'));
    const imported = matchesIn(others, /\{[^}]*\}(?= from '[^']*\/isolation\/)/g)
      .join()
      .split(/\W+/);
    expect(classes.filter((name) => imported.includes(name))).toEqual(['Isolation']);
  });

  it('awaits each property test, which could not fail otherwise', () => {
    const isUnawaited = (file: string) =>
      /(?<!(?:await|return|=>)\s+)\bfc\.assert\(/.test(readFileSync(join(root, file), 'utf8'));
    expect(allFiles.filter(isUnawaited)).toEqual([]);
  });

  it('has no import cycles', () => {
    expect(cyclesAmong(allFiles, neededBy)).toEqual([]);
  });

  it('has ten folders, each of which imports only the folders below it', () => {
    expect([...new Set(shipped.map(folderOf))].sort()).toEqual(folders.toSorted());
    const upwards = shipped.flatMap((file) =>
      neededBy(file)
        .filter((target) => folders.indexOf(folderOf(target)) < folders.indexOf(folderOf(file)))
        .map((target) => `${file} imports ${target}`),
    );
    expect(upwards).toEqual([]);
  });

  it('pure folders touch no I/O, clock, randomness or environment', () => {
    const violations: string[] = [];
    const isCore = (file: string) =>
      pureFolders.some((folder) => within(file, folder)) && !impureParts.some((part) => within(file, part));
    const saysPure = (file: string) => /\bPure[.:]/.test(readFileSync(join(root, file), 'utf8').split('*/', 1).join());
    for (const file of sources.filter((source) => isCore(source) || saysPure(source))) {
      for (const specifier of importsOf(file)) {
        if (isCore(file) ? !specifier.startsWith('.') && specifier !== 'node:zlib' : impureModule.test(specifier))
          violations.push(`${file} imports ${specifier}`);
      }
      const code = readFileSync(join(root, file), 'utf8').replace(/\/\*[\s\S]*?\*\/|\/\/.*$/gm, '');
      // A file may have a `process` of its own.
      const found = impure.exec(
        /\bprocess[:,)\]]|const process\b/.test(code) ? code.replaceAll('process.env', '') : code,
      );
      if (found !== null) violations.push(`${file} uses ${found[0]}`);
    }
    expect(violations).toEqual([]);
  });

  it('has a runner that takes all time from the clock of its run', () => {
    const realTime =
      /\b(?:set(?:Timeout|Interval)|Date\.now|new Date\(\)|performance\.(?:now|timeOrigin)|hrtime|clockMs|(?:history|node)Clock|AbortSignal\.timeout|base\/async\/(?:pause|poll-until|deadline|within))/;
    const readers = filesBelow('src/chaos/runner').filter((file) =>
      realTime.test(readFileSync(join(root, file), 'utf8')),
    );
    expect(readers.map((file) => posix.basename(file)).sort()).toEqual(['run-scenario.ts', 'waits.ts']);
  });

  // `complain()` takes no warning, so these three rules leave only the lists to print a warning.
  describe('prints a warning of a test only from its list:', () => {
    const withText = (pattern: RegExp) =>
      shipped
        .filter((file) => !/^src\/(?:server|cli\/etcd-tools)\//.test(file))
        .filter((file) => pattern.test(readFileSync(join(root, file), 'utf8').replace(/\/\*[\s\S]*?\*\//g, '')))
        .sort();

    it('no test imports warn.ts, even indirectly', () => {
      const tests = withText(/^ {2}isTest: true,$/m);
      expect(tests).toEqual(expandBraces('src/cli/commands/{chaos-explore,chaos-run,chaos-watch,session,test}.ts'));
      const reached = new Set([...tests, ...filesBelow('src/library')]);
      for (const file of reached) for (const target of neededBy(file)) reached.add(target);
      expect([...reached].filter((file) => neededBy(file).includes('src/cli/output/warn.ts'))).toEqual([]);
    });

    it('only the owners of a list, and the reports, turn a qualifier into a line', () => {
      expect(withText(/\b(?:noticeText|qualifierLine)\b/)).toEqual(
        [
          'src/base/{files/problem,notices/notice,notices/qualifier}.ts',
          'src/chaos/evidence/{junit,report}.ts',
          'src/chaos/search/{page,process-lab,report,result}.ts',
          'src/cli/{chaos/chaos-screen,output/complain,chaos/read-scenarios,chaos/scenario-play,session/serve,testing/test-warnings,output/warn}.ts',
          'src/library/{host-loop,warnings}.ts',
          // These two files quote the notices of an invalid file in their error.
          'src/{chaos/runner/lint/lint,run/changes/files}.ts',
        ]
          .flatMap(expandBraces)
          .sort(),
      );
    });

    it('no message spells out the level', () => {
      // The supervisor writes this note into the log of a process.
      expect(withText(/(?:['"`]|\S: |\\n)warning: /)).toEqual(['src/supervisor/watch/file-watch.ts']);
    });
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

  it('has every file that the developer docs mention', () => {
    const files = ['src', 'test', 'scripts', 'bench'].flatMap((folder) =>
      readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' }).map((file) => `/${folder}/${file}`),
    );
    for (const page of [
      'ARCHITECTURE.md',
      'CONTRIBUTING.md',
      'docs/internals/invariants.md',
      'docs/internals/raft.md',
    ]) {
      const named = readFileSync(join(root, page), 'utf8').match(/[a-z\d./-]+\.(?:tsx?|mjs)\b/g) ?? [];
      expect(named.length).toBeGreaterThan(5);
      expect(named.filter((name) => !files.some((file) => file.endsWith(`/${name}`)))).toEqual([]);
    }
  });

  it('has every path that any page names', () => {
    const inDocs = readdirSync(join(root, 'docs'), { recursive: true, encoding: 'utf8' }).map((file) => `docs/${file}`);
    const pages = [...readdirSync(root), ...inDocs].filter((file) => file.endsWith('.md'));
    const path =
      /(?<![\w./-])(?:src|test|scripts|bench|examples|docs|\.ci)\/(?:[\w./-]|\{[\w,.-]+\})*(?:\w|\{[\w,.-]+\})/g;
    const named = pages.flatMap((page) =>
      (readFileSync(join(root, page), 'utf8').match(path) ?? []).flatMap(expandBraces).map((file) => ({ page, file })),
    );
    expect(named.length).toBeGreaterThan(100);
    expect(named.filter(({ file }) => !file.includes('NAME') && !existsSync(join(root, file)))).toEqual([]);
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

  it('every package is bundled, so that users install nothing, and none is unused', () => {
    const manifest: {
      readonly dependencies?: unknown;
      readonly buildPackages: readonly string[];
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
    expect([...packagesOf(shipped)].filter((name) => !declared.includes(name))).toEqual([]);
    // `npm start` installs only these.
    const ofBuild = packagesOf([...shipped, 'scripts/build.mjs']);
    expect(new Set([...manifest.buildPackages, ...Object.keys(manifest.optionalDependencies)])).toEqual(ofBuild);
    const used = packagesOf([...allFiles, 'scripts/build.mjs']);
    const tools = ['@biomejs/biome', 'typescript', '@types/node', '@types/pg', '@types/picomatch', '@types/react'];
    expect(declared.filter((name) => !used.has(name) && !tools.includes(name))).toEqual([]);
  });
});
