/**
 * run-page.mjs PAGE: runs the examples of a page of the manual in the current folder, with the `clusterctl` on the PATH.
 *
 * A code block is a file if it has a name: in a comment on its first line, or after its language. The commands of all `console` blocks run
 * in one shell. Each must print the lines below it, in any order, and exit with 0, or with 1 if those lines show a failure. `…` stands for
 * any text. Words with digits, such as times and ports, may differ, unless the block is `console exact`. A block without prompts has
 * only commands, so that people can paste it. The command in PAGE_SET_UP, if any, runs first, for what the page asks for in words.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';

const steps = [];
for (const [, language, label, code] of readFileSync(process.argv[2], 'utf8').matchAll(
  /^```(\w*) ?(\S*)\n(.*?)^```$/gms,
)) {
  const name = label || /^(?:\/\/|#) (\S+)\n/.exec(code)?.[1];
  if (language === 'console') {
    const session = /^\$ /m.test(code) ? code : code.replace(/^(?=.)/gm, '$ ');
    for (const [, command, shown] of session.matchAll(/^\$ (.*)\n((?:(?!\$ ).*\n)*)/gm))
      steps.push({ command, shown, mask: label === 'exact' ? String : withoutNumbers });
  } else if (name !== undefined) {
    mkdirSync(dirname(name), { recursive: true });
    writeFileSync(name, code);
  }
}
assert(steps.length > 0, 'the page has no console block');

// The shell exits at the first surprise, so that no command runs without the cluster that it was meant for.
const script = steps.map(({ command, shown }) => {
  const code = /^(?:Error:|clusterctl:| +failed |failed[;:] )/m.test(shown) ? 1 : 0;
  return `{ ${command}\n} 2>&1; code=$?; [ $code = ${code} ] || { echo "exit code $code"; exit; }; printf '\\0'`;
});
const setUp = `set -u; unset CLUSTERCTL_RUN CLUSTERCTL_ENDPOINTS; trap 'clusterctl stop > /dev/null' EXIT`;
const outputs = spawnSync('bash', ['-c', [setUp, process.env.PAGE_SET_UP ?? '', ...script].join('\n')], {
  encoding: 'utf8',
}).stdout.split('\0');

for (const [at, { command, shown, mask }] of steps.entries()) {
  const missing = shown.split(/[…\n]/).find((text) => !mask(outputs[at]).includes(mask(text)));
  assert(
    at + 1 < outputs.length && missing === undefined,
    `$ ${command}\n${outputs[at]}\nexpected: ${missing ?? shown}`,
  );
}

function withoutNumbers(text) {
  return text
    .replace(/\w*\d[\w.:]*(?: m?s\b)?/g, '#')
    .replace(/ +/g, ' ')
    .trim();
}
