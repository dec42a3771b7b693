import { readFileSync, writeFileSync } from 'node:fs';
import { afterEach, expect, it, vi } from 'vitest';
import loadWabt from 'wabt';
import { foldCode } from '../../src/base/algorithms/crc-fold.ts';
import { loadWasm } from '../../src/base/wasm.ts';
import { prefixCode } from '../../src/supervisor/output/prefix-lines.ts';

afterEach(() => vi.unstubAllGlobals());

it.each([
  ['base/algorithms/crc-fold', foldCode],
  ['supervisor/output/prefix-lines', prefixCode],
])('the code in %s is what its source says', async (name, stored) => {
  const path = `${import.meta.dirname}/../../src/${name}`;
  const module = (await loadWabt()).parseWat(name, readFileSync(`${path}.wat`, 'utf8'));
  module.validate();
  const code = Buffer.from(module.toBinary({}).buffer).toString('base64');
  if (process.env['UPDATE_GOLDEN'] === '1')
    writeFileSync(`${path}.ts`, readFileSync(`${path}.ts`, 'utf8').replace(stored, code));
  else expect(stored).toBe(code);
  expect(loadWasm(code, 1)).not.toBeNull();
});

it('loads nothing that V8 does not compile, and nothing without WebAssembly', () => {
  expect(loadWasm(foldCode.slice(0, 40), 1)).toBeNull();
  vi.stubGlobal('WebAssembly', undefined);
  expect(loadWasm(foldCode, 1)).toBeNull();
});
