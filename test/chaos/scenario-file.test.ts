import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { parse } from 'yaml';
import { readScenarioFile, writeDerivedScenario } from '../../src/chaos/scenario-file.ts';

const text = `cluster: { auth: { password: s3cret } } # was postgres://ann:s3cret@db
run: { command: ./app, env: { DB_PASSWORD: s3cret, ETCDCTL_USER: "ann:s3cret" } }
setup:
  - run: echo '***'
  - run: |
      psql postgres://ann:s3cret@localhost/db
      curl -H 'Authorization: Bearer s3cret' -d '{"password": "s3cret"}' localhost
actions:
  login:
    http: POST http://ann:s3cret@localhost:$PORT/
    body: { tokens: [s3cret], password: 1234 }
`;
let origin: string;
let found: string;

beforeEach(() => {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  [origin, found] = [join(folder, 'shop.yaml'), join(folder, 'found.yaml')];
  writeFileSync(origin, text);
  writeDerivedScenario(found, text, { file: origin, text });
  return () => rmSync(folder, { recursive: true });
});

function read(): unknown {
  const result = readScenarioFile(found);
  return result.ok ? parse(result.value.text) : result.error.join();
}

it('writes no password, and reads the current ones from the origin', () => {
  expect(readFileSync(found, 'utf8')).not.toMatch(/s3cret|1234/);
  const rotated = text.replaceAll('s3cret', 'rotated');
  writeFileSync(origin, rotated);
  expect(read()).toEqual({ ...parse(rotated), passwordsFrom: 'shop.yaml' });
});

it('does not put a password into a value that differs from the origin', () => {
  writeFileSync(origin, text.replace('localhost/db', 'production/db'));
  expect(read()).toMatch(/setup.1.run: cannot restore the masked password/);
});

it('names a missing origin', () => {
  rmSync(origin);
  expect(read()).toMatch(/passwordsFrom: cannot read .*shop.yaml/);
});
