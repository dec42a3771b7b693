// Collects the licences of the bundled packages. Most require that their text accompanies every copy of the code.
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';

/** The copyright holders of packages that name them only in the headers of their sources. */
const copyrightHolders = {
  '@xterm/headless': [
    '2014-2024 The xterm.js authors. All rights reserved.',
    '2012-2013, Christopher Jeffrey',
    '2011 Fabrice Bellard',
    'Microsoft Corporation. All rights reserved.',
  ],
};

/** Returns the text for dist/THIRD-PARTY-LICENSES.txt. `metafiles` come from esbuild. Rejects if a package has no licence text. */
export async function licencesOf(root, metafiles) {
  const outputs = metafiles.flatMap((metafile) => Object.values(metafile.outputs));
  const sources = outputs.flatMap(({ inputs }) => Object.keys(inputs).filter((path) => inputs[path].bytesInOutput > 0));
  const folders = new Set(sources.flatMap((path) => packageFolder(path) ?? []));
  const sections = await Promise.all([...folders].map((folder) => section(join(root, folder))));
  // The same package may be installed in two places.
  const texts = [...new Set(sections)].sort();
  return `The programs in this folder contain code of these packages.\n\n${texts.join('\n')}`;
}

/** Returns the folder of the package that a source file belongs to, or null if the file is ours. */
function packageFolder(path) {
  return /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path)?.[0] ?? null;
}

async function section(folder) {
  const about = JSON.parse(await readFile(join(folder, 'package.json'), 'utf8'));
  const file = (await readdir(folder)).find((entry) => /^licen[cs]e/i.test(entry));
  const text = file === undefined ? standardText(about) : await readFile(join(folder, file), 'utf8');
  return `${'-'.repeat(80)}\n${about.name} ${about.version} (${about.license})\n\n${text.trim()}\n`;
}

/** Returns the licence text of a package that only names its licence. Throws unless that is the MIT licence with a known author. */
function standardText({ name, license, author }) {
  const holders = copyrightHolders[name] ?? [typeof author === 'string' ? author : author?.name];
  if (license !== 'MIT' || holders.includes(undefined))
    throw new Error(`${name} has no text of its licence (${license})`);
  return `MIT License

${holders.map((holder) => `Copyright (c) ${holder}`).join('\n')}

Permission is hereby granted, free of charge, to any person obtaining a copy of this software and associated documentation files (the "Software"), to deal in the Software without restriction, including without limitation the rights to use, copy, modify, merge, publish, distribute, sublicense, and/or sell copies of the Software, and to permit persons to whom the Software is furnished to do so, subject to the following conditions:

The above copyright notice and this permission notice shall be included in all copies or substantial portions of the Software.

THE SOFTWARE IS PROVIDED "AS IS", WITHOUT WARRANTY OF ANY KIND, EXPRESS OR IMPLIED, INCLUDING BUT NOT LIMITED TO THE WARRANTIES OF MERCHANTABILITY, FITNESS FOR A PARTICULAR PURPOSE AND NONINFRINGEMENT. IN NO EVENT SHALL THE AUTHORS OR COPYRIGHT HOLDERS BE LIABLE FOR ANY CLAIM, DAMAGES OR OTHER LIABILITY, WHETHER IN AN ACTION OF CONTRACT, TORT OR OTHERWISE, ARISING FROM, OUT OF OR IN CONNECTION WITH THE SOFTWARE OR THE USE OR OTHER DEALINGS IN THE SOFTWARE.`;
}
