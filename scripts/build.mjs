// Builds dist/, or the new folder whose absolute path is the argument. Everything is bundled, because one file loads faster than many:
// - clusterctl.js is the command line, host.js runs clusters for other programs, and etcd.js is the member. Each is a launcher (src/base/launch)
//   that runs its bundle with compiled code, and loads some files only when the program needs them. The threads of passwords and proxy are
//   separate files.
// - member-host.js is host.js together with the member, for clusters whose members are objects.
// - etcdctl.js and etcdutl.js run etcd's tools in the same way.
// - index.js is what programs import.
// - shims/ has these programs under their usual names, for people and for the end of the PATH of supervised processes, so that the tools
//   that users have of their own come first. It also has clusterctl. path-first/ has only etcd, for the beginning of that PATH.
// - node.sh chooses the Node for bin/clusterctl and the shims, and node-path names the Node of this build for it.
// - *.c and *.h are the sources of the tap, the sandbox and the disk tracer, which a run compiles when it needs them.
// - THIRD-PARTY-LICENSES.txt has the licences of all bundled packages.
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { chmod, copyFile, cp, mkdir, mkdtemp, readdir, readFile, rename, rm, rmdir, writeFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { build } from 'esbuild';
import { writeLaunchers } from './launcher.mjs';
import { licencesOf } from './licences.mjs';

const require = createRequire(import.meta.url);
const root = fileURLToPath(new URL('..', import.meta.url));
// The new build is made beside the old build and swapped in at the end. So a program that runs meanwhile never sees half a build, and neither
// do two builds that run at once.
const final = join(root, 'dist');
const [, , elsewhere] = process.argv;
const dist = elsewhere ?? join(root, 'dist.new', String(process.pid));
const { version } = JSON.parse(await readFile(join(root, 'package.json'), 'utf8'));

if (elsewhere === undefined) await rm(dist, { recursive: true, force: true });
for (const folder of ['shims', 'path-first']) await mkdir(join(dist, folder), { recursive: true });

const privateServers = 'src/run/isolation/servers';
const serverKinds = (await readdir(join(root, privateServers))).filter((name) =>
  existsSync(join(root, privateServers, name, 'server.ts')),
);
// Most of clusterctl's code is needed in few runs: the parsers of some files, the checkers of histories, what runs other programs, and the
// dashboard with React. This code goes into files of its own, which are loaded late.
const late = {
  config: 'src/supervisor/config/parse.ts',
  settings: 'src/cli/project/settings-file.ts',
  'folder-cluster': 'src/cli/control/folder-cluster.ts',
  'fault-commands': 'src/faults/remote/read-commands.ts',
  chaos: 'src/cli/commands/chaos-table.ts',
  recording: 'src/chaos/recording/read.ts',
  'fault-line': 'src/library/fault-line.ts',
  'history-checks': 'src/chaos/runner/expect/history-checks.ts',
  'go-yaml': 'src/base/files/go-yaml.ts',
  'file-watch': 'src/supervisor/watch/file-watch.ts',
  'terminal-screen': 'src/supervisor/process/terminal-screen.ts',
  yaml: 'yaml',
  execa: 'execa',
  restore: 'src/server/restore/restore.ts',
  proxy: 'src/server/proxy/main.ts',
  discovery: 'src/server/discovery/discover.ts',
  pprof: 'src/server/pprof/pages.ts',
  'string-width': 'string-width',
  mcp: 'src/cli/mcp/server.ts',
  ...Object.fromEntries(serverKinds.map((kind) => [`private-${kind}`, `${privateServers}/${kind}/server.ts`])),
  compose: 'src/run/isolation/files/frameworks/compose.ts',
  'rails-config': 'src/run/isolation/files/frameworks/rails-config.ts',
  init: 'src/cli/init/set-up.ts',
  'load-dashboard': 'src/cli/dashboard/load-dashboard.ts',
};
/** Every trial of a search loads these bundles, so a launcher runs them with compiled code. These bundles cannot import ES modules. */
const cachedLate = ['chaos', 'config', 'yaml', 'execa'];
const dashboard = 'src/ui/open.ts';
const handover = './src/base/launch/handover.ts';
const lateFile = './src/base/launch/late-file.ts';
/** Returns code that loads NAME.js by the expression `load`. The dashboard is an ES module, and has no __dirname. */
const lateExports = (name, load = `require('./${name}.js')`) =>
  `require('${lateFile}').loadLateFile((typeof __dirname === 'string' ? __dirname : '.') + '/${name}.js', () => ${load}, require.cache)`;
/** Modules of Node that many runs never use. Each module takes milliseconds to load, so it is loaded at the first use of its exports. */
const lateBuiltins = /^node:(?:crypto|dns\/promises|https|tls|worker_threads)$/;
/** How long a program may run during the build. */
const warmUpMs = 60_000;
const loadLate = {
  name: 'load-late',
  setup({ onResolve, onLoad }) {
    // Uses require(), because the first import() of a process takes three times as long: import() starts Node's loader of ES modules.
    onLoad({ filter: /.*/, namespace: 'late' }, ({ path }) => ({
      contents: cachedLate.includes(path)
        ? `module.exports = ${lateExports(path, `require('${handover}').launch().loadCached?.('${path}') ?? require('./${path}.js')`)};`
        : `module.exports = ${lateExports(path)};`,
      resolveDir: root,
    }));
    // This package is a single function, which our own code rarely calls. The first call loads the package.
    onLoad({ filter: /^string-width$/, namespace: 'called' }, ({ path }) => ({
      contents: `let called; module.exports = (text) => (called ??= ${lateExports(path)}.default)(text);`,
      resolveDir: root,
    }));
    onLoad({ filter: /.*/, namespace: 'builtin' }, ({ path }) => {
      const getters = Object.keys(require(path)).map((name) => `get ${name}() { return require('${path}').${name}; }`);
      return { contents: `module.exports = { ${getters.join(', ')} };` };
    });
    onResolve({ filter: lateBuiltins }, ({ namespace, path }) =>
      namespace === 'builtin' ? { path, external: true } : { path, namespace: 'builtin' },
    );
    onResolve({ filter: /.*/, namespace: 'called' }, ({ path }) =>
      path === lateFile ? undefined : { path, external: true },
    );
    onResolve({ filter: /^string-width$/ }, ({ importer, path }) =>
      importer.startsWith(join(root, 'src')) ? { path, namespace: 'called' } : undefined,
    );
    onResolve({ filter: /.*/, namespace: 'late' }, ({ path }) =>
      path === handover || path === lateFile ? undefined : { path, external: true },
    );
    onResolve({ filter: /^(?:yaml|execa)$/ }, ({ kind, path }) =>
      kind === 'entry-point' ? undefined : { path, namespace: 'late' },
    );
    // Each match is a round trip between esbuild and this process, so the filter names the files.
    const lateNames = [dashboard, ...Object.values(late)].map((file) => basename(file).replace('.', '[.]'));
    onResolve({ filter: new RegExp(`^[.].*/(?:${lateNames.join('|')})$`) }, ({ kind, path, resolveDir }) => {
      if (kind !== 'dynamic-import') return undefined;
      const file = join(resolveDir, path);
      if (file === join(root, dashboard)) return { path: './dashboard.mjs', external: true };
      const name = Object.keys(late).find((one) => join(root, late[one]) === file);
      return name === undefined ? undefined : { path: name, namespace: 'late' };
    });
  },
};
// Ink imports these packages only for developers, but the packages would have to be installed. They are replaced with an empty module.
const withoutDevtools = {
  name: 'without-devtools',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^(?:react-devtools-core|ws)$/ }, ({ path }) => ({ path, namespace: 'nothing' }));
    onLoad({ filter: /.*/, namespace: 'nothing' }, () => ({ contents: 'export default {};' }));
  },
};
// The MCP SDK carries a copy of Ajv, without its licence, to check what clients answer to a server's questions. Our server asks none.
const withoutAjv = {
  name: 'without-ajv',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^@modelcontextprotocol\/server\/_shims$/ }, ({ path }) => ({ path, namespace: 'shims' }));
    onLoad({ filter: /.*/, namespace: 'shims' }, () => ({
      contents: 'export class DefaultJsonSchemaValidator {}; export const { process } = globalThis;',
    }));
  },
};
const common = {
  absWorkingDir: root,
  outdir: dist,
  bundle: true,
  // Native, and missing on some platforms.
  external: ['@lydell/node-pty', 'pg-native'],
  platform: 'node',
  target: 'node26',
  // CommonJS starts some milliseconds sooner than ESM.
  format: 'cjs',
  minifySyntax: true,
  minifyWhitespace: true,
  // The licence texts go into a file of their own.
  legalComments: 'none',
  metafile: true,
  define: {
    'process.env.CLUSTERCTL_VERSION': JSON.stringify(version),
  },
  logLevel: 'warning',
};
// import() needs a callback that functions from the code cache have lost, so import() is compiled to require().
const cached = { ...common, supported: { 'dynamic-import': false } };
// Node prints the source line of an uncaught error before its message.
const lineLimit = 200;
const lateEntries = (isCached) =>
  Object.fromEntries(Object.entries(late).filter(([name]) => cachedLate.includes(name) === isCached));
const library = await build({
  ...common,
  // index.js and the files that it loads run in the project's own Node.
  target: 'node22',
  lineLimit,
  entryPoints: { index: 'src/library/start-cluster.ts', ...lateEntries(false) },
  plugins: [loadLate, withoutAjv],
});
const trial = await build({ ...cached, lineLimit, entryPoints: lateEntries(true), plugins: [loadLate] });
const screen = await build({
  ...common,
  entryPoints: { dashboard },
  // Ink's layout engine uses await at the top level, which only ESM allows.
  format: 'esm',
  outExtension: { '.js': '.mjs' },
  jsx: 'automatic',
  // React's development build costs a fifth more in every respect.
  define: { ...common.define, 'process.env.NODE_ENV': '"production"', 'process.env.DEV': '"false"' },
  plugins: [loadLate, withoutDevtools],
  banner: { js: "import { createRequire } from 'node:module';const require = createRequire(import.meta.url);" },
});
const command = await build({
  ...cached,
  entryPoints: {
    'clusterctl.bundle': 'src/cli/main.ts',
    'host.bundle': 'src/library/host.ts',
    'member-host.bundle': 'src/library/member-host.ts',
  },
  plugins: [loadLate],
});
// Whoever types etcdctl waits for the result, so the code of a command is evaluated only when that command runs.
const tools = await build({
  ...cached,
  entryPoints: {
    'etcdctl.bundle': 'src/cli/etcd-tools/etcdctl/main.ts',
    'etcdutl.bundle': 'src/cli/etcd-tools/etcdutl/main.ts',
  },
  plugins: [loadLate],
});
const member = await build({
  ...cached,
  entryPoints: {
    'etcd.bundle': 'src/server/main.ts',
    'password-worker': 'src/server/login/password-worker.ts',
    // The thread of the proxy for links. Only runs with a fabric or a relay load this bundle.
    'link-proxy': 'src/faults/proxy/worker.ts',
    // The thread of the clients that chaos scripts run.
    load: 'src/chaos/load/etcd/worker.ts',
  },
  plugins: [loadLate],
});
// `npm start` does not install the compiler.
if (existsSync(join(root, 'node_modules', 'typescript')))
  await writeFile(join(dist, 'index.d.ts'), await declarations());
await writeFile(join(dist, 'package.json'), '{"type":"commonjs"}\n');
const metafiles = [library, trial, screen, command, tools, member].map(({ metafile }) => metafile);
await writeFile(join(dist, 'THIRD-PARTY-LICENSES.txt'), await licencesOf(root, metafiles));

for (const shim of ['path-first/etcd', 'shims/etcd', 'shims/etcdctl', 'shims/etcdutl']) {
  await copyFile(join(root, 'scripts', 'shim.sh'), join(dist, shim));
  await chmod(join(dist, shim), 0o755);
}
await copyFile(join(root, 'scripts', 'command-shim.sh'), join(dist, 'shims', 'clusterctl'));
await chmod(join(dist, 'shims', 'clusterctl'), 0o755);
await copyFile(join(root, 'scripts', 'node.sh'), join(dist, 'node.sh'));
if (elsewhere === undefined) await writeFile(join(dist, 'node-path'), `${process.execPath}\n`);
for (const folder of ['src/faults/proxy/tap', 'src/faults/disk', 'src/run/isolation/routing/sandbox'].map((name) =>
  join(root, name),
)) {
  const sources = (await readdir(folder)).filter((file) => /\.[ch]$/.test(file));
  for (const source of sources) await copyFile(join(folder, source), join(dist, source));
}
await cp(join(root, 'src/run/programs/preload'), join(dist, 'preload'), { recursive: true });
const programs = ['clusterctl', 'host', 'member-host', 'etcd', 'etcdctl', 'etcdutl'];
await writeLaunchers(dist, programs);
// Each program writes down what V8 compiles while the program does its usual work. For member and host, the usual work is a cluster of three, from its start to
// its end. The cache comes from whichever member ends last, so each member leads once, and answers etcdctl.
const cluster = `
  const { execFileSync } = require('node:child_process');
  const { startCluster } = require(${JSON.stringify(join(dist, 'index.js'))});
  for (const processes of [true, false]) startCluster({ processes }).then(async (cluster) => {
    for (const { name, endpoint } of cluster.members) {
      if ((await cluster.leader()).name !== name) await cluster.moveLeader(name);
      for (const words of [['put', 'key', 'value'], ['get', 'key']])
        execFileSync(process.execPath, [${JSON.stringify(join(dist, 'etcdctl.js'))}, ...words], {
          env: { ...process.env, ETCDCTL_ENDPOINTS: endpoint },
        });
    }
    await cluster.reset();
    await cluster.close();
  });`;
// The scenario in scripts/warm-up does what a trial of a search does.
const scratch = await mkdtemp(join(tmpdir(), 'clusterctl-build-'));
const warmUps = [
  [
    join(dist, 'clusterctl.js'),
    'chaos',
    'run',
    join(root, 'scripts', 'warm-up', 'scenario.yaml'),
    '--report',
    join(scratch, 'report'),
  ],
  ['-e', cluster],
  [join(dist, 'clusterctl.js'), 'test', '--members', '1', 'true'],
  [join(dist, 'etcdutl.js'), 'version'],
];
for (const args of warmUps) {
  const env = { ...process.env, CLUSTERCTL_WRITE_CODE_CACHE: '1', WARM_UP_NODE: process.execPath };
  const options = { env, timeout: warmUpMs };
  await promisify(execFile)(process.execPath, args, options).catch((error) => {
    console.warn(
      `The programs work, but start more slowly, because they could not be run during the build: ${error.message}`,
    );
  });
}
await rm(scratch, { recursive: true });
await writeFile(join(dist, '.built'), '');
if (elsewhere === undefined) await swapIn();

async function swapIn() {
  const old = join(root, 'dist.old', String(process.pid));
  await rm(old, { recursive: true, force: true });
  await mkdir(join(root, 'dist.old'), { recursive: true });
  // Between the two renames, another build may have put its own folder there.
  for (let swapped = false; !swapped;) {
    if (existsSync(final)) await rename(final, old).catch(ifCode('ENOENT'));
    swapped = await rename(dist, final).then(() => true, ifCode('ENOTEMPTY', 'EEXIST'));
    await rm(old, { recursive: true, force: true });
  }
  // These folders are empty, unless another build is in progress or was ended halfway.
  for (const folder of ['dist.new', 'dist.old']) await rmdir(join(root, folder)).catch(ifCode('ENOENT', 'ENOTEMPTY'));
}

/** Returns the type declarations of the library: everything in `api.ts`, which imports nothing, and the signatures of `startCluster`. */
async function declarations() {
  const folder = join(dist, 'types');
  const tsc = join(root, 'node_modules', '.bin', 'tsc');
  const flags = ['--declaration', '--emitDeclarationOnly', '--lib', 'es2023,esnext.disposable', '--target', 'es2023'];
  await promisify(execFile)(tsc, ['--ignoreConfig', 'src/library/api.ts', ...flags, '--outDir', folder], { cwd: root });
  const text = await readFile(join(folder, 'api.d.ts'), 'utf8');
  await rm(folder, { recursive: true });
  const source = await readFile(join(root, 'src', 'library', 'start-cluster.ts'), 'utf8');
  const signatures = source
    .match(/^export function startCluster\(.*;$/gm)
    .map((one) => one.replace('export', 'export declare'));
  return `/// <reference lib="esnext.disposable" />\n${text}${signatures.join('\n')}\n`;
}

/** Returns an error handler that returns false for errors with these codes, and rethrows all others. */
function ifCode(...codes) {
  return (error) => {
    if (codes.includes(error.code)) return false;
    throw error;
  };
}
