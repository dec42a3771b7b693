// pack-release.mjs [--out FOLDER] [--arch x64|arm64]: writes the npm package with compiled helpers, and prints its path. The programs are
// linked statically against musl and the library against nothing, so that one build runs with any C library. Zig compiles for any
// architecture, but first builds musl, which takes a minute. So Debian's musl-gcc is preferred for this machine's own.
import { execFileSync } from 'node:child_process';
import { appendFileSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { isInstalled, root, run } from './downloads/tools.mjs';
import { compileHelpers } from './helpers.mjs';

const targets = { x64: 'x86_64', arm64: 'aarch64' };
const debianLicence = '/usr/share/doc/musl/copyright';

// Every user must be able to read what is installed.
process.umask(0o022);
const work = mkdtempSync(join(tmpdir(), 'clusterctl-release-'));
try {
  const { out = '.', arch } = parseArgs({ options: { out: { type: 'string' }, arch: { type: 'string' } } }).values;
  if (arch !== undefined && !Object.hasOwn(targets, arch)) throw new Error(`--arch must be x64 or arm64, not ${arch}`);
  // npm runs scripts in the root of the package.
  console.log(pack(resolve(process.env.INIT_CWD ?? '.', out), arch === undefined ? Object.keys(targets) : [arch]));
} catch (error) {
  console.error(`pack-release: ${error.message}`);
  process.exitCode = 1;
} finally {
  rmSync(work, { recursive: true, force: true });
}

/** Works on an unpacked copy, so that the checkout goes on compiling its own helpers. */
function pack(out, archs) {
  const toolchains = archs.map(toolchainFor);
  run('npm', ['pack', '--pack-destination', work], { cwd: root });
  const [name] = readdirSync(work);
  run('tar', ['-xzf', name], { cwd: work });
  const dist = join(work, 'package', 'dist');
  rmSync(join(dist, 'node-path')); // a path of this machine
  for (const { arch, compilerFor } of toolchains) compileHelpers(dist, arch, compilerFor);
  const licence = readFileSync(toolchains.at(-1).licence, 'utf8');
  appendFileSync(join(dist, 'THIRD-PARTY-LICENSES.txt'), `\n\nmusl, in linux-*/\n\n${licence}`);
  mkdirSync(out, { recursive: true });
  // macOS would add a file with the attributes of each file.
  run('tar', ['-czf', join(out, name), 'package'], { cwd: work, env: { ...process.env, COPYFILE_DISABLE: '1' } });
  return join(out, name);
}

/** Returns the compiler, and the path of musl's licence. Throws if there is no compiler. */
function toolchainFor(arch) {
  const cpu = targets[arch];
  const isLibrary = (name) => name.endsWith('.so');
  if (arch === process.arch && isInstalled('musl-gcc') && existsSync(debianLicence)) {
    const kernelHeaders = ['-idirafter/usr/include', `-idirafter/usr/include/${cpu}-linux-gnu`];
    const compilerFor = (name) => ['musl-gcc', ...kernelHeaders, ...(isLibrary(name) ? [] : ['-static'])];
    return { arch, compilerFor, licence: debianLicence };
  }
  if (!isInstalled('zig'))
    throw new Error(`the helpers for ${arch} need zig on the PATH: install it, or use npm pack, which leaves them out`);
  const [, lib] = /lib_dir"? ?[:=] "(.*)"/.exec(execFileSync('zig', ['env'], { encoding: 'utf8' }));
  // With -nostdlib, Zig omits the headers too.
  const headers = [`${cpu}-linux-musl`, 'generic-musl'].map((folder) => `-I${resolve(lib, 'libc/include', folder)}`);
  const compilerFor = (name) => ['zig', 'cc', '-target', `${cpu}-linux-musl`, ...(isLibrary(name) ? headers : [])];
  return { arch, compilerFor, licence: resolve(lib, 'libc/musl/COPYRIGHT') };
}
