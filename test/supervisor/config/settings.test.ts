import { expect, it } from 'vitest';
import { parseConfig } from '../../../src/supervisor/config/parse.ts';
import { extended, mergeTemplates } from '../../../src/supervisor/env-file/template.ts';

it('extends a variable through all levels, and leaves other dollars alone', () => {
  const env = mergeTemplates({ PATH: 'a:$PATH' }, { PATH: `b:\${PATH}:$PATHS`, NEW: '$NEW.x', KEY: 'pa$SWORD$&' });
  expect(extended(env, (name) => (name === 'PATH' ? '/$&/bin' : undefined))).toEqual({
    PATH: 'b:a:/$&/bin:$PATHS',
    NEW: '.x',
    KEY: 'pa$SWORD$&',
  });
});

it.each([
  ['watch: []', 'a.watch: expected paths to watch'],
  ['watch: true', 'a.watch: expected paths to watch'],
  ['watch: ["!src"]', 'a.watch: expected at least one pattern without !'],
  ['watch: { paths: src, debounce: 5 }', 'a.watch.debounce: expected a duration'],
  ['watch: { paths: src, ignores: x }', 'a.watch: unknown key ignores'],
  ['envFile: 5', 'a.envFile: expected a file'],
  ['envFile: [{ optional: true }]', 'a.envFile'],
  ['replicas: 0', 'a.replicas: expected a number from 1 to 100'],
  ['port: 65536', 'a.port: expected a port'],
  ['ports: [a, a]', 'a.ports: expected each name once'],
  ['ports: [8080]', 'expected a name'],
  ['ports: { a: any }', 'expected a port'],
  ['ports: [a, b, c, d, e, f, g, h, i, j]', 'a.ports: expected at most 9 names'],
  ['autostart: never', 'a.autostart: expected true or false'],
  ['stop: ""', 'a.stop: expected a command'],
])('refuses %s', (setting, message) => {
  const { problems } = parseConfig('c.yaml', `processes: { a: { ${setting} } }`, null);
  expect(problems.map((problem) => problem.message)).toEqual([expect.stringContaining(message)]);
});
