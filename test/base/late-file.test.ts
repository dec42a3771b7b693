import { expect, it } from 'vitest';
import { loadLateFile } from '../../src/base/launch/late-file.ts';

const failing = (error: Error) => (): object => {
  throw error;
};

it.each([
  [
    'a file is missing',
    failing(Object.assign(new Error('Cannot find module\nRequire stack'), { code: 'MODULE_NOT_FOUND' })),
  ],
  ['Unexpected end of input', failing(new SyntaxError('Unexpected end of input'))],
  ['the file is empty', () => ({})],
])('a file that cannot be loaded gives one line with the reason: %s', (reason, load) => {
  expect(() => loadLateFile('/dist/a.js', load, {})).toThrow(
    new RegExp(`^cannot load /dist/a.js \\(${reason}\\): try again.*$`),
  );
});

it('an empty file does not stay in the cache of modules', () => {
  const cache = { '/dist/a.js': {} };
  expect(() => loadLateFile('/dist/a.js', () => ({}), cache)).toThrow();
  expect(cache).toEqual({});
});
