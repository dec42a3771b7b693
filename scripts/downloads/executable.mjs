// Puts Node, the build and the examples into one file, as a "single executable application". src/base/launch/executable runs in it.
import { existsSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { delimiter, dirname, join, relative } from 'node:path';
import { build } from 'esbuild';
import { compileHelpers } from '../helpers.mjs';
import { root, run } from './tools.mjs';

const programs = ['clusterctl', 'host', 'member-host', 'etcd', 'etcdctl', 'etcdutl'];
/** The main script is no asset. The library and the scripts that start Node are of no use in the executable. */
const leftOut = /^dist\/(?:main\.js|index\.|node\.sh|shims\/|path-first\/|\.built|THIRD-PARTY)/;
/** How long a trial of the new executable may take. */
const trialMs = 120_000;

/** Builds the programs with this Node, because their compiled code fits no other. Returns their folder, which is in `work`. */
export async function buildPrograms(node, work) {
  const dist = join(work, 'dist');
  const env = {
    ...process.env,
    PATH: dirname(node) + delimiter + process.env.PATH,
    XDG_CACHE_HOME: join(work, 'cache'),
  };
  run(node, [join(root, 'scripts', 'build.mjs'), dist], { env: { ...env, NODE_OPTIONS: '' } });
  const cold = [...programs, 'chaos'].find((program) => !existsSync(join(dist, `${program}.cache`)));
  if (cold !== undefined) throw new Error(`${cold} could not be run during the build: npm run build says why`);
  if (process.platform === 'linux') compileHelpers(dist, process.arch, () => ['cc']);
  const starters = join(root, 'src', 'base', 'launch', 'executable');
  await build({
    entryPoints: [join(starters, 'main.ts'), join(starters, 'thread.ts')],
    outdir: dist,
    bundle: true,
    platform: 'node',
    format: 'cjs',
    minify: true,
    logLevel: 'warning',
  });
  return dist;
}

/** Writes the executable, and throws unless it runs a cluster. `dist` comes from `buildPrograms`. */
export function writeExecutable(file, { node, dist, work }) {
  // The report of a search quotes sections of the reference, and `clusterctl help` prints guides.
  const assets = [
    ...filesBelow(dist, 'dist'),
    ...filesBelow(join(root, 'examples', 'chaos'), 'examples/chaos'),
    ...['docs/reference', 'docs/guides'].flatMap((folder) => filesBelow(join(root, folder), folder)),
  ];
  const terminals = filesBelow(join(root, 'node_modules', '@lydell'), 'node_modules/@lydell');
  buildExecutable(file, node, work, [...assets.filter(([key]) => !leftOut.test(key)), ...terminals]);
  const trial = (...words) => run(file, words, { cwd: work, timeout: trialMs });
  trial('test', '--members', '1', '--', 'sh', '-c', '"$0" etcdctl --endpoints=$CLUSTERCTL_ENDPOINTS put a b', file);
  writeFileSync(join(work, 'Procfile'), 'terminal: test -t 0\n');
  writeFileSync(join(work, 'clusterctl.yaml'), 'processes: { terminal: { tty: true } }\n');
  trial('start', '--exit-code', 'max');
}

/** Returns pairs of an asset's key and the path of its file. */
function filesBelow(folder, prefix) {
  return readdirSync(folder, { withFileTypes: true, recursive: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name))
    .map((path) => [join(prefix, relative(folder, path)), path]);
}

function buildExecutable(file, node, work, assets) {
  const config = {
    main: 'dist/main.js',
    output: file,
    assets: Object.fromEntries(assets),
    disableExperimentalSEAWarning: true,
    // See src/base/launch/debugger.ts.
    execArgv: ['--inspect-port=[ff00::]:0'],
    // NODE_OPTIONS is meant for the user's own programs.
    execArgvExtension: 'none',
  };
  writeFileSync(join(work, 'sea.json'), JSON.stringify(config));
  rmSync(file, { force: true });
  run(node, ['--build-sea', 'sea.json'], { cwd: work });
  // macOS runs no program for arm64 without a signature. This one names no developer.
  if (process.platform === 'darwin') run('codesign', ['--force', '--sign', '-', file]);
}
