// examples.mjs FOLDER: writes the examples of docs/guides/testing.md to FOLDER, each under the name in its first line.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const page = readFileSync(new URL('../../docs/guides/testing.md', import.meta.url), 'utf8');
for (const [, code, name] of page.matchAll(/^```[jt]s\n(\/\/ (\S+)\n.*?)^```$/gms)) {
  writeFileSync(join(process.argv[2], name), code);
  console.log(name);
}
