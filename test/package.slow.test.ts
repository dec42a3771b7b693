/** What users get: the packed files, including the manual, and the command that starts it. */

import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join, posix } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execaSync } from 'execa';
import { describe, expect, it } from 'vitest';

const root = fileURLToPath(new URL('..', import.meta.url));

function packedFiles(): readonly string[] {
  const { stdout: text } = execaSync('npm', ['pack', '--dry-run', '--json', '--ignore-scripts'], { cwd: root });
  const [tarball]: readonly { readonly files: readonly { readonly path: string }[] }[] = JSON.parse(text);
  return tarball?.files.map(({ path }) => path) ?? [];
}

describe('the package', () => {
  it('has every page and picture that its pages link to', { timeout: 120_000 }, () => {
    const files = packedFiles();
    const pages = files.filter((file) => file.endsWith('.md'));
    expect(pages).toContain('README.md');
    const missing = pages.flatMap((page) => {
      const prose = readFileSync(join(root, page), 'utf8').replace(/^```.*?^```$/gms, '');
      const links = prose.matchAll(/\]\((?!\w+:)([^)#]+)(?:#[^)]*)?\)/g);
      return [...links].flatMap(([, link = '']) => {
        const target = posix.join(posix.dirname(page), link);
        const isThere = files.some((file) => file === target || file.startsWith(`${target}/`));
        return isThere ? [] : `${page} links to ${link}`;
      });
    });
    expect(missing).toEqual([]);
  });

  it('lets programs find its files by name, beside what they import', () => {
    const { resolve } = createRequire(join(root, 'package.json'));
    for (const file of ['bin/clusterctl', 'examples/Procfile', 'package.json'])
      expect(resolve(`clusterctl/${file}`)).toBe(join(root, file));
  });

  it('tells an old Node which version it needs', () => {
    const oldNode = `Object.defineProperty(process, 'versions', { value: { node: '18.20.8' } }); require('./bin/clusterctl');`;
    const { exitCode, stdout, stderr } = execaSync(process.execPath, ['-e', oldNode], { cwd: root, reject: false });
    expect([exitCode, stdout]).toEqual([1, '']);
    expect(stderr).toContain(
      `clusterctl: needs Node 26 or newer, this is 18.20.8 (${process.execPath})\nSet CLUSTERCTL_NODE`,
    );
  });
});
