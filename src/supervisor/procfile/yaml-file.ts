/** Recognizes YAML that was named in place of a Procfile. Every `key: value` in it would be run as a command. Pure. */
import type { Problem } from '../../base/files/problem.ts';
import type { Line } from './lex.ts';

const rewrite = 'write a line `name: command` for each process into a Procfile';

/** What to do with a file that has this key at its top. */
const adviceByKey: ReadonlyMap<string, string> = new Map([
  ['procs', rewrite], // mprocs
  ['services', rewrite], // docker compose
  ['apps', rewrite], // pm2
  ['processes', `${rewrite}; a clusterctl.yaml is named with --config`], // also process-compose
  ['steps', 'a scenario runs with clusterctl chaos run'],
]);

/**
 * Returns the error if a key has nested content, and either the key or the name of the file is typical of YAML. A flat list of
 * `name: command` is a Procfile, whatever the file is called.
 */
export function yamlProblem(file: string, lines: readonly Line[]): Problem | null {
  const written = lines.filter((line) => line.type === 'pair' || line.type === 'text');
  const nesting = written.flatMap((line, at) => {
    if (line.type !== 'pair') return [];
    const next = written[at + 1];
    const below = next?.type === 'pair' ? next.name : next?.text;
    const isBlock = below !== undefined && (below.column > line.name.column || below.text.startsWith('- '));
    const isNested = line.command.text === '' ? isBlock : /^(?:\{(?:$|\s*"?[\w-]+"?:)|\[$)/.test(line.command.text);
    return isNested ? [line] : [];
  });
  const known = nesting.find(({ name }) => adviceByKey.has(name.text));
  const found = known ?? (/\.(?:ya?ml|json)$/i.test(file) ? nesting[0] : undefined);
  if (found === undefined) return null;
  const hint = adviceByKey.get(found.name.text) ?? rewrite;
  const message = `this is ${/\.json$/i.test(file) ? 'JSON' : 'YAML'}, not a Procfile`;
  return { file, line: found.line, column: found.name.column, severity: 'error', code: 'yaml', message, hint };
}
