import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execaSync } from 'execa';
import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { directCommand, plainWords } from '../../../src/supervisor/process/direct-command.ts';
import { sweep } from '../../support/sweep.ts';

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'clusterctl-direct-'));
  mkdirSync(join(folder, 'bin'));
  writeFileSync(join(folder, 'bin/show'), '#!/bin/sh\nprintf "%s|" "$0" "$@"\n');
  writeFileSync(join(folder, 'bin/closed'), '#!/bin/sh\n');
  writeFileSync(join(folder, 'bin/bare'), 'echo hi\n');
  for (const program of ['show', 'bare']) chmodSync(join(folder, 'bin', program), 0o755);
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

describe('a command of plain words', () => {
  it('is run as the shell would run it', async () => {
    const character = fc.constantFrom(...'aZ09_%+:,./@=- \t$*~\'"\\;&|<>(){}[]#!?`^\n');
    const word = fc.array(character, { minLength: 1, maxLength: 6 }).map((all) => all.join(''));
    await fc.assert(
      fc.property(
        fc.array(word, { maxLength: 4 }),
        fc.boolean(),
        fc.constantFrom('show', './bin/show'),
        (words, exec, program) => {
          const command = [...(exec ? ['exec'] : []), program, ...words].join(' ');
          const env = { PATH: `${folder}/bin:/usr/bin:/bin` };
          const direct = directCommand(command, folder, env.PATH);
          if (direct === null) return;
          const [argv0, ...args] = direct.argv;
          const options = { cwd: folder, env, extendEnv: false, reject: false } as const;
          const own = execaSync(direct.file, args, { ...options, argv0: argv0 ?? '' });
          expect(own.stdout).toBe(execaSync('/bin/sh', ['-c', command], options).stdout);
        },
      ),
      { numRuns: sweep(200) },
    );
  });

  it('is no command of the shell, no assignment and nothing that is expanded', () => {
    expect(plainWords('exec node  server.js --port=80 a:b,c@d%e')).toEqual([
      'node',
      'server.js',
      '--port=80',
      'a:b,c@d%e',
    ]);
    for (const command of [
      '',
      'exec',
      'A=b node',
      'echo x',
      'cd x',
      'node $X',
      'node ~',
      'a*',
      'x;y',
      '-a',
      'exec -a b c',
      'a #b',
    ]) {
      expect(plainWords(command)).toBe(null);
    }
  });

  it('is left to the shell if its program is a script without `#!`, which not every system starts', () => {
    expect(directCommand('bare', folder, `${folder}/bin`)).toBe(null);
    expect(directCommand('./bin/bare', folder, '')).toBe(null);
    expect(directCommand('/usr/bin/env', folder, '')?.file).toBe('/usr/bin/env');
  });

  it('is left to the shell, and its words, if there is no such program', () => {
    const path = `/nowhere:${folder}/bin`;
    expect(directCommand('show 1', '/', path)).toEqual({ file: `${folder}/bin/show`, argv: ['show', '1'] });
    expect(directCommand('show 1', folder, `bin:${path}`)).toBe(null);
    expect(directCommand('./show', `${folder}/bin`, '')?.file).toBe('./show');
    for (const command of ['closed', 'nosuch', './nosuch', './bin'])
      expect(directCommand(command, folder, path)).toBe(null);
  });
});
