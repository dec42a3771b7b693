/** What readers copy from the manual and the examples must neither split a path nor listen on the network. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

const root = join(import.meta.dirname, '../..');
const files = ['docs/guides', 'docs/reference', 'examples']
  .flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' }).map((name) => join(folder, name)),
  )
  .filter((file) => /(?:\.(?:md|m?js|sh|ya?ml)|Procfile)$/.test(file) && !file.includes('/generated/'));

function linesWhere(isUnsafe: (line: string) => boolean): readonly string[] {
  return ['README.md', ...files].flatMap((file) =>
    readFileSync(join(root, file), 'utf8')
      .split('\n')
      .filter(isUnsafe)
      .map((line) => `${file}: ${line}`),
  );
}

it('no command has a variable for a folder outside quotes', () => {
  // The setting `data` is not read by a shell.
  const unquoted = (line: string): string => line.replace(/"[^"]*"|\bdata: \S+/g, '');
  const argument = / \$\{?(?:CLUSTERCTL_STATE_DIR|CLUSTERCTL_RUN|PWD|HOME|TMPDIR)\b/;
  expect(linesWhere((line) => argument.test(unquoted(line)))).toEqual([]);
});

it('no server listens, and no container publishes a port, without a host', () => {
  const withoutHost = /\.listen\([^,()]+\)|-m http\.server(?!.*--bind)|docker run.* -p \d+:/;
  expect(linesWhere((line) => withoutHost.test(line))).toEqual([]);
});
