/** A project with every kind of setting and with hostile texts, and its export for an engine for containers. */
import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { onTestFinished } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { startCluster } from '../clusters/lenient-cluster.ts';

const program = fileURLToPath(new URL('../../../bin/clusterctl', import.meta.url));

/** Values that a careless writer of YAML, of env files or of `$` would change. */
export const hostile = {
  NO: 'no',
  TIME: '1:30',
  OCTAL: '0755',
  EMPTY: '',
  DOLLARS: `$HOME \${HOME} $(PORT) $$ $`,
  LINES: 'one\n---\nkind: Pod\r\n\u2028\u0085two ',
  QUOTES: `it's "so" \\n \\ #not {a: [b]} &x *x !!y \`z\` ünï`,
};
export const secretValue = `s3cret "$HOME" \\n #x $(PORT)\n$$`;

const settings = {
  processes: {
    migrate: { ready: 'finished', dependsOn: ['etcd'] },
    Web_App: { ready: { http: '/health?a=1&b=2' }, dependsOn: ['migrate', 'etcd', 'cache'], env: hostile, grace: '3s' },
    cache: { ready: { port: '$PORT' }, cwd: 'my cache', ports: { peer_talk: 7946 }, restart: { maxRestarts: 3 } },
  },
};

/** Writes the project into a folder that is removed after the test. */
export function project(): string {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-export-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  mkdirSync(join(folder, 'my cache'));
  const files = {
    Procfile:
      'etcd: etcd --snapshot-count 500\nmigrate: ./migrate\ncache: ./cache\nWeb_App: ./web --port $PORT "$(date)"\n',
    'clusterctl.yaml': JSON.stringify(settings).replace(/[\u0085\u2028]/g, (one) => (one < '\u00ff' ? '\\N' : '\\L')),
    '.env': `TOKEN='${secretValue}'\n`,
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  return folder;
}

/** Exports the project into a folder with the name of the engine, and returns that. */
export async function exportProject(engine: string, cwd: string, ...flags: string[]): Promise<string> {
  const words = ['export', engine, engine, '--app=shop', '--image=shop:1', '-m', 'all=1,etcd=3,Web_App=2', ...flags];
  await execa(program, words, { cwd });
  return join(cwd, engine);
}

/** Returns all documents in the YAML files of a folder, for a schema to check. */
export function documentsIn(folder: string): unknown[] {
  const files = readdirSync(folder).filter((name) => name.endsWith('.yaml'));
  const options = { version: '1.1' } as const;
  return files.flatMap((name) =>
    parseAllDocuments(readFileSync(join(folder, name), 'utf8'), options).map((one) => one.toJS()),
  );
}

/** The value cannot be compressed, so that Kubernetes needs several Secrets. */
export async function saveSnapshot(file: string): Promise<void> {
  const cluster = await startCluster({ members: 1 });
  const etcdctl = (line: string[], input = '') =>
    execa(new URL('../../../dist/shims/etcdctl', import.meta.url), ['--endpoints', cluster.endpoints.join(), ...line], {
      input,
    });
  try {
    await etcdctl(['put', 'large'], randomBytes(300_000).toString('hex'));
    await etcdctl(['put', 'seeded', 'at home']);
    await etcdctl(['snapshot', 'save', file]);
  } finally {
    await cluster.close();
  }
}
