/**
 * The programs in this folder, and how their libraries are installed: once, with pinned versions, into the cache folder of the user. A changed
 * list of packages gets a folder of its own.
 */
import { createHash } from 'node:crypto';
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { homedir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { execa } from 'execa';
import { err, ok, type Result } from '../../../src/base/result.ts';
import type { Program } from '../../support/clients/client-program.ts';

export interface ClientProgram {
  /** The library, as its users call it. */
  readonly name: string;
  /** The files that decide about the installation, below this folder. */
  readonly files: readonly string[];
  /** Installs the library, or builds the program, in the current folder, which holds copies of the files. For bash. */
  readonly install: string;
  /** Whether this takes minutes. Then it is done only if INSTALL_SLOW_CLIENTS is set. */
  readonly isSlow?: boolean;
  /** Returns how to run the program with that folder. */
  program(folder: string): Program;
}

const here = import.meta.dirname;

/** The Python of the client programs. It is older than that of the SDK because etcd-client-py has no wheel for 3.15. */
const interpreter = `python${readFileSync(join(here, 'python/.python-version'), 'utf8').trim()}`;

function python(name: string, file: string, verb = 'use'): ClientProgram {
  return {
    name,
    files: [`python/${file}.txt`, 'python/.python-version'],
    // The lists are complete, so pip need not look for dependencies.
    install: `${interpreter} -m pip install --quiet --no-deps --target . --requirement ${file}.txt`,
    program: (folder) => ({
      command: [interpreter, join(here, 'python', `${verb}_${file}.py`)],
      env: { PYTHONPATH: folder, PYTHONDONTWRITEBYTECODE: '1' },
    }),
  };
}

function node(script: string): ClientProgram {
  return {
    name: 'etcd3 for Node',
    files: ['node/package.json', 'node/package-lock.json'],
    install: 'npm ci --ignore-scripts --no-audit --no-fund',
    program: (folder) => ({
      command: [process.execPath, join(here, 'node', script)],
      env: { NODE_PATH: join(folder, 'node_modules') },
    }),
  };
}

function go(source: string): ClientProgram {
  return {
    name: 'clientv3 for Go',
    files: ['go/go.mod', 'go/go.sum', source],
    install: 'go build -o program',
    program: (folder) => ({ command: [join(folder, 'program')], env: {} }),
  };
}

function java(main: string): ClientProgram {
  return {
    name: 'jetcd',
    files: ['java/pom.xml', `java/${main}.java`],
    install: `mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib && javac -cp "lib/*" -d . ${main}.java`,
    program: (folder) => ({
      // These flags halve the start.
      command: ['java', '-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', '-cp', `${folder}:${folder}/lib/*`, main],
      env: {},
    }),
  };
}

/** HTTP servers on PORT that put a key for each request, by their language. */
export const serverPrograms: Readonly<Record<string, ClientProgram>> = {
  go: go('go/server/server.go'),
  java: java('ServeJetcd'),
  node: node('serve-etcd3.cjs'),
  python: python('etcd3 for Python', 'etcd3', 'serve'),
};

export const clientPrograms: readonly ClientProgram[] = [
  python('etcd3 for Python', 'etcd3'),
  python('etcd3gw', 'etcd3gw'),
  python('etcd3-py', 'etcd3_py'),
  python('aetcd', 'aetcd'),
  python('etcd-client-py', 'etcd_client_py'),
  python('Patroni', 'patroni'),
  node('use-etcd3.cjs'),
  go('go/main.go'),
  java('UseJetcd'),
  {
    name: 'etcd-client for Rust',
    files: ['rust/Cargo.toml', 'rust/Cargo.lock', 'rust/main.rs'],
    install: 'cargo build --quiet --locked && mv target/debug/program . && rm -r target',
    isSlow: true,
    program: (folder) => ({ command: [join(folder, 'program')], env: {} }),
  },
];

/** All libraries are installed at the same time, which takes minutes on a small machine with empty caches. */
const installMsMax = 900_000;

/** Installs a library, unless that was done before. Resolves to the program, or to the reason why it cannot run. */
export async function install(client: ClientProgram): Promise<Result<Program, string>> {
  const paths = client.files.map((file) => join(here, file));
  const hash = createHash('sha256');
  for (const path of paths) hash.update(readFileSync(path));
  const id = `${client.name.replace(/\W+/g, '-')}-${hash.digest('hex').slice(0, 12)}`;
  const folder = join(homedir(), '.cache/clusterctl/clients', id);
  if (existsSync(folder)) return ok(client.program(folder));
  if (client.isSlow === true && process.env['INSTALL_SLOW_CLIENTS'] === undefined)
    return err('its build takes minutes: set INSTALL_SLOW_CLIENTS=1');
  // Others may install the same at the same time, so the folder appears only when it is complete.
  mkdirSync(dirname(folder), { recursive: true });
  const partial = mkdtempSync(`${folder}.`);
  try {
    for (const path of paths) cpSync(path, join(partial, basename(path)));
    const { failed, stderr } = await execa('bash', ['-c', client.install], {
      cwd: partial,
      reject: false,
      timeout: client.isSlow === true ? 0 : installMsMax,
    });
    if (failed) return err(`"${client.install}" failed:\n${stderr}`);
    if (!existsSync(folder)) renameSync(partial, folder);
    return ok(client.program(folder));
  } finally {
    rmSync(partial, { recursive: true, force: true });
  }
}
