/** Makes the files within the single executable look like files below its path: to `own-files.ts`, and to `require` and `import`. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import * as module from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import * as sea from 'node:sea';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { hasOwnFile, ownFilesBelow, readOwnFile, setPackedFiles } from '../../own-files.ts';

interface Resolved {
  readonly url: string;
  readonly shortCircuit: true;
}

type Hook<Answer> = (
  wanted: string,
  context: { readonly parentURL?: string },
  next: (wanted: string, context: object) => Answer,
) => Answer;

// The executable's Node is newer than the one whose types the project has.
const { getAssetKeys } = sea as typeof sea & { getAssetKeys(): string[] };
const { registerHooks } = module as typeof module & {
  registerHooks(hooks: { resolve: Hook<Resolved>; load: Hook<object> }): void;
};

/** Call it once in each thread. `root` is the path of the executable. Returns a `require` that knows the files. */
export function mount(root: string): NodeJS.Require {
  setPackedFiles({
    paths: new Set(getAssetKeys().map((key) => `${root}/${key}`)),
    read: (path) => Buffer.from(sea.getRawAsset(path.slice(root.length + 1)) as ArrayBuffer), // text only if an encoding is named
  });
  const base = `${pathToFileURL(root).href}/`;
  registerHooks({
    resolve(name, context, next) {
      const { parentURL: parent = '' } = context;
      if (!parent.startsWith(base) || module.isBuiltin(name)) return next(name, context);
      const path = name.startsWith('./') ? join(fileURLToPath(parent), '..', name) : name;
      // For a file that ends in .js, Node would read a package.json in the folders around the executable, and fail if that is broken.
      const file = hasOwnFile(path) ? path.replace(/\.js$/, '.cjs') : unpackPackage(root, name);
      return { url: pathToFileURL(file).href, shortCircuit: true };
    },
    load(url, context, next) {
      if (!url.startsWith(base)) return next(url, context);
      const source = readOwnFile(fileURLToPath(url).replace(/\.cjs$/, '.js')).toString();
      return { format: url.endsWith('.mjs') ? 'module' : 'commonjs', source, shortCircuit: true };
    },
  });
  return module.createRequire(`${root}/`);
}

/**
 * Writes the packages with native code to a temporary folder, because the system loads such code only from a file. Returns the path of this
 * package's main file there, or throws. It never looks for a package in the folders around the executable.
 */
function unpackPackage(root: string, name: string): string {
  const packages = join(root, 'node_modules');
  if (!hasOwnFile(join(packages, name, 'index.js')))
    throw new Error('this executable was built without it, so install the npm package of clusterctl instead');
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-native-'));
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  for (const file of ownFilesBelow(packages)) {
    const path = join(folder, 'node_modules', file);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, readOwnFile(join(packages, file)), { mode: 0o700 });
  }
  return join(folder, 'node_modules', name, 'index.js');
}
