// `npm run dist`: writes the downloads for this system and processor, and their checksums. docs/guides/installing.md describes them.
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { formats } from './downloads/formats.mjs';
import { layOut } from './downloads/lay-out.mjs';
import { isInstalled, root } from './downloads/tools.mjs';

const usage = `Usage: npm run dist -- [${Object.keys(formats).join('] [')}] [--out FOLDER] [--base IMAGE] [--quick]
  --out FOLDER  Where the files go (default downloads)
  --base IMAGE  What the image is built on; it needs glibc, libstdc++, a shell, and libatomic or apt
  --quick       Compresses less, and faster`;
/** Node does not support single executables on Macs with Intel processors. */
const systems = ['linux-x64', 'linux-arm64', 'darwin-arm64'];

const { names, out, base, level } = readArguments();
// Every user must be able to read what is installed.
process.umask(0o022);
const work = mkdtempSync(join(tmpdir(), 'clusterctl-dist-'));
process.once('exit', () => rmSync(work, { recursive: true, force: true }));
process.once('SIGINT', () => process.exit(130));
try {
  mkdirSync(out, { recursive: true });
  const tree = await layOut(work);
  for (const name of names) console.log(formats[name].write({ tree, work, out, base, level }));
  console.log(writeChecksums());
} catch (error) {
  fail(error.message, 1);
}

/** Ends the process unless this machine can write all that is asked for by name. */
function readArguments() {
  const { values, positionals } = parsedArguments();
  if (values.help) {
    console.log(usage);
    process.exit(0);
  }
  const system = `${process.platform}-${process.arch}`;
  if (!systems.includes(system)) fail(`downloads can be built on ${systems.join(', ')}, and this is ${system}`, 1);
  const possible = process.platform === 'linux' ? Object.keys(formats) : ['archive', 'wheel'];
  const names = positionals.length === 0 ? possible : [...new Set(positionals)];
  for (const name of names) {
    if (!possible.includes(name)) fail(`${name} is not a download of ${system}, which has ${possible.join(', ')}`, 2);
  }
  if (values.base !== undefined && !names.includes('image')) fail('--base has no effect without image', 2);
  const lacking = names.filter((name) => !formats[name].needs.some(isInstalled));
  for (const name of lacking) {
    const problem = `${name} needs ${formats[name].needs.join(' or ')}`;
    const isRequired = positionals.length > 0 || name === 'archive' || (name === 'image' && values.base !== undefined);
    if (isRequired) fail(`${problem}: install it`, 1);
    console.error(`dist: warning: ${problem}, so it is left out`);
  }
  if (process.platform === 'linux' && !isInstalled('cc')) fail('the tap needs a C compiler: install cc', 1);
  // npm runs scripts in the root of the package.
  const out = values.out === undefined ? join(root, 'downloads') : resolve(process.env.INIT_CWD ?? '.', values.out);
  return {
    names: names.filter((name) => !lacking.includes(name)),
    out,
    base: values.base,
    level: values.quick ? 1 : 9,
  };
}

function parsedArguments() {
  const [text, flag] = [{ type: 'string' }, { type: 'boolean' }];
  try {
    return parseArgs({ allowPositionals: true, options: { out: text, base: text, quick: flag, help: flag } });
  } catch (error) {
    return fail(`${error.message}\n${usage}`, 2);
  }
}

/** Covers the downloads of earlier runs in the folder too. Returns the path of the file, which `sha256sum -c` reads. */
function writeChecksums() {
  const files = readdirSync(out).filter((name) => /^clusterctl[-_].*\.(?:tar|tar\.gz|whl|deb|rpm)$/.test(name));
  const sumOf = (name) =>
    createHash('sha256')
      .update(readFileSync(join(out, name)))
      .digest('hex');
  const file = join(out, 'SHA256SUMS');
  writeFileSync(
    file,
    files
      .sort()
      .map((name) => `${sumOf(name)}  ${name}\n`)
      .join(''),
  );
  return file;
}

function fail(message, code) {
  console.error(`dist: ${message}`);
  process.exit(code);
}
