import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { formatProblem } from '../../src/base/files/problem.ts';
import { effective, mergeEnvFiles } from '../../src/supervisor/env-file/merge.ts';
import { parseEnvFile } from '../../src/supervisor/env-file/parse.ts';
import type { EnvRules } from '../../src/supervisor/env-file/rules.ts';
import { cpuMsOf } from '../support/machine/cpu-time.ts';

const cases = fileURLToPath(new URL('../testdata/procfile/', import.meta.url));

function readCase(name: string, rules: EnvRules) {
  const file = parseEnvFile('.env', readFileSync(`${cases}${name}/.env`, 'utf8'), rules);
  const values = effective(mergeEnvFiles([file], {}, rules));
  return { values, problems: file.problems.map(formatProblem) };
}

describe("an env file by goreman's rules", () => {
  it('gives the values that goreman gives', () => {
    expect(readCase('08b-env', 'goreman')).toEqual({
      problems: [expect.stringContaining('.env:16:1: hint: HOMEX is empty')],
      values: {
        A: 'plain value with spaces',
        B: 'double quoted\nnewline',
        C: 'single $HOME quoted',
        D: 'trailing',
        E: 'spaced',
        F: 'exported',
        G: 'plain value with spaces-expanded',
        H: '',
        J: 'yaml style',
        K: 'second',
        M: 'multi\nline',
        Z: 'file',
        HOMEX: '',
      },
    });
  });

  it('says which quote is open, where goreman drops the whole file', () => {
    expect(readCase('08-env', 'goreman').problems).toEqual([
      '.env:10:3: unterminated string in the value of I (add a ")',
      expect.stringContaining('HOMEX is empty'),
    ]);
  });

  it.each([
    ['web server', '.env:1:1: not an assignment (write KEY=value, or # before a comment)'],
    ['A="x" y', '.env:1:6: text after the closing quote of A (quote the whole value)'],
  ])('reports %j', (text, problem) => {
    expect(parseEnvFile('.env', text, 'goreman').problems.map(formatProblem)).toEqual([problem]);
  });

  it('expands what was set before, unless the reference is escaped', () => {
    const { assignments } = parseEnvFile('.env', `A=1\nB="$A \${A} \\$A"\nC='$A'\nD=$NO.\n`, 'goreman');
    expect(assignments.map((one) => one.value)).toEqual(['1', '1 1 $A', '$A', '.']);
  });

  it('reads a value with 200,000 blanks at once', () => {
    const cpuMs = cpuMsOf(() => {
      const { assignments } = parseEnvFile('.env', `A=x${'\t'.repeat(200_000)}y # z\n`, 'goreman');
      expect(assignments[0]?.value).toHaveLength(200_002);
    });
    expect(cpuMs).toBeLessThan(1_000);
  });
  it('leaves passwords and colours as they are', () => {
    const text = [
      'PASSWORD=p@$$w0rd!',
      'SECRET="ab$defgh@jk"',
      'URL="pg://u:p$s3cret@$HOST/db"',
      'HOST=db.test',
      // biome-ignore lint/suspicious/noTemplateCurlyInString: the placeholder is the file's.
      'OTHER=$HOST/${HOST}/$host/\\$HOST/$(date)',
      'COLOUR=#ff0000',
      'PORT=3000 # the port',
      'TAG=a#b',
      'EMPTY= # nothing',
    ].join('\n');
    const { assignments } = parseEnvFile('.env', text, 'goreman');
    expect(assignments.map((one) => one.value)).toEqual([
      'p@$$w0rd!',
      'ab$defgh@jk',
      'pg://u:p$s3cret@/db',
      'db.test',
      'db.test/db.test/$host/$HOST/$(date)',
      '#ff0000',
      '3000',
      'a#b',
      '',
    ]);
  });

  it.each<EnvRules>(['goreman', 'foreman'])(
    'names the encoding of a value in Latin-1, not of a comment (%s)',
    (rules) => {
      const { problems } = parseEnvFile('.env', '# caf\udce9\nA=1\nPASSWORD=s\udce9cret', rules);
      expect(problems.map(formatProblem)).toEqual([
        '.env:3:1: PASSWORD: byte 0xE9 is not UTF-8: the file is in another encoding, such as Latin-1 or Windows-1252 (save it as UTF-8)',
      ]);
    },
  );

  it('says at which line variables within variables become too long', () => {
    const doubling = Array.from({ length: 40 }, (_, at) => `A${at + 1}=$A${at}$A${at}`);
    const { problems } = parseEnvFile('.env', `A0=x\n${doubling.join('\n')}`, 'goreman');
    expect(problems.map(formatProblem)).toEqual([
      '.env:23:1: the values up to A22, with all that they refer to, are longer than 4 MiB (that exceeds the size of an environment: use fewer references between values)',
    ]);
  });

  it('takes time by its length, not by the square of the length', { tags: 'slow' }, () => {
    const lines = Array.from({ length: 80_000 }, (_, at) => `A${at}=${at}`);
    expect(parseEnvFile('.env', lines.join('\n'), 'goreman').assignments.at(-1)).toMatchObject({ line: 80_000 });
  });

  it('never throws', async () => {
    const piece = fc.oneof(fc.constantFrom('A', '=', ':', '"', "'", '\\', '\n', '#', '$', '{', '}', ' '), fc.string());
    await fc.assert(
      fc.property(fc.array(piece), fc.constantFrom<EnvRules>('goreman', 'foreman'), (pieces, rules) => {
        parseEnvFile('f', pieces.join(''), rules);
      }),
    );
  });
});

describe("an env file by foreman's rules", () => {
  it('gives the values that foreman gives, and warns of what foreman drops', () => {
    const { values, problems } = readCase('08b-env', 'foreman');
    expect(values).toEqual({
      A: 'plain value with spaces',
      B: 'double quoted\nnewline',
      C: 'single $HOME quoted',
      D: 'trailing # comment',
      G: `\${A}-expanded`,
      H: '',
      HOMEX: '$HOME',
      K: 'second',
      M: '"multi',
      Z: 'file',
    });
    expect(problems.map((text) => text.split(':')[1])).toEqual(['5', '6', '10', '14']);
  });
});

describe('several env files', () => {
  const files = [parseEnvFile('a', 'X=a\nY=a\nX=a2', 'goreman'), parseEnvFile('b', 'X=b\nZ=b', 'goreman')];
  const winners = (rules: EnvRules) => effective(mergeEnvFiles(files, { Y: 'env' }, rules));

  it('rank behind the environment for goreman', () => {
    expect(winners('goreman')).toEqual({ X: 'b', Z: 'b' });
    expect(mergeEnvFiles(files, { Y: 'env' }, 'goreman').map((one) => one.shadowedBy)).toEqual([
      'b:1',
      'the environment',
      'b:1',
      null,
      null,
    ]);
  });

  it('win over the environment, the last first, for foreman', () => {
    expect(winners('foreman')).toEqual({ X: 'b', Y: 'a', Z: 'b' });
  });
});
