import { describe, expect, it } from 'vitest';
import { formatProblem } from '../../../src/base/files/problem.ts';
import { noContinuation, parseProcfile } from '../../../src/supervisor/procfile/parse.ts';

function read(text: string, file = 'Procfile') {
  const { entries, problems } = parseProcfile(file, text);
  return { names: entries.map(({ name }) => name), said: problems.map(formatProblem) };
}

describe('the rest of a wrapped command', () => {
  it.each([
    ['after &&', 'a: make &&\n  npm run build:css\n', 2],
    ['after &&, not indented', 'a: make &&\nnpm run build: css\n', 2],
    ['after a pipe', 'a: make |\n  tee:x\n', 2],
    ['with a flag', 'a: curl\n  --url http://localhost/\n', 2],
    ['with a header', 'a: curl\n-H "Accept: text/plain"\n', 2],
    ['with an address', 'a: curl\n  http://localhost/\n', 2],
    ['without a colon', 'a: curl\n  --silent\n', 2],
    ['after a comment', 'a: curl \\\n  # where\n  --url http://localhost/\n', 3],
    ['after an empty entry', 'a: curl\n\n  npm run build:css\n', 3],
  ])('is not run %s', (_, text, line) => {
    const { names, said } = read(`${text}b: true\n`);
    expect(names).toEqual(['a', 'b']);
    expect(said).toEqual([expect.stringMatching(`^Procfile:${line}:\\d: hint: ignored: .*${noContinuation}`)]);
  });

  it('is not taken for an entry where the colon after the name is missing', () => {
    expect(read('web echo http://localhost/\nb: true\n')).toEqual({
      names: ['b'],
      said: [expect.stringContaining('Procfile:1:1: hint: ignored: no `:` after a name')],
    });
  });

  it('leaves entries alone that are indented, or have a blank in their name', () => {
    expect(read('a: x &\n  b: y\nc:z\n')).toEqual({ names: ['a', 'b', 'c'], said: [] });
    expect(read('a: x\nmy app: y\n')).toEqual({ names: ['a', 'my app'], said: [expect.stringContaining('hint')] });
  });
});

describe('YAML in place of a Procfile', () => {
  it.each([
    ['mprocs.yaml', 'procs:\n  api:\n    shell: echo api\n', 'into a Procfile'],
    ['stdin', 'version: "0.5"\nprocesses:\n  api:\n    command: echo api\n', '--config'],
    ['clusterctl.yaml', 'processes: { web: { tty: true } }\n', '--config'],
    ['scenario.yml', 'steps:\n- fault: kill leader\n', 'chaos run'],
    ['other.yml', 'tasks:\n  build: make\n', 'into a Procfile'],
  ])('gets one error: %s', (file, text, advice) => {
    const said = [expect.stringMatching(`^${file}:\\d:1: this is YAML, not a Procfile .*${advice}`)];
    expect(read(text, file)).toEqual({ names: [], said });
  });

  it('is a Procfile if it is flat', () => {
    expect(read('web: a\nprocs: { b; c; }\n', 'procs.yml')).toEqual({ names: ['web', 'procs'], said: [] });
  });
});
