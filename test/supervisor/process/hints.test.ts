import { expect, it } from 'vitest';
import { shellHint } from '../../../src/supervisor/process/hints.ts';

it.each([
  ['/bin/sh: 1: source: not found', true],
  ['/bin/sh: 1: source: Permission denied', true],
  ['/bin/sh: 1: [[: Permission denied', true],
  ['/bin/sh: 1: resource: Permission denied', false],
])('%j gets a hint about /bin/sh: %s', (line, hasHint) => {
  expect(shellHint(Buffer.from(`${line}\n`)) !== null).toBe(hasHint);
});
