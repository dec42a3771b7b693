/** Writes a stack as a Procfile and as `clusterctl.yaml`. Pure. */
import { Document, isScalar, visit } from 'yaml';
import type { Stack } from './stack.ts';

export const schemaFile = 'clusterctl.schema.json';

const introduction = `# yaml-language-server: $schema=./${schemaFile}
# How the processes of the Procfile run. In place of {}, a process can have:
#   port: 3000                 # its PORT, instead of 5000, 5100, …
#   ready: { http: /health }   # or port, or finished for a migration
#   dependsOn: [db]            # starts when these are ready
#   watch: [src, .env]         # restarts when these change
#   restart: on-failure
`;

/** Lists and maps up to this length stand on one line. */
const inlineLengthMax = 70;

export function procfileText({ processes }: Stack): string {
  return processes.map(({ name, command }) => `${name}: ${command}\n`).join('');
}

export function configText({ processes, defaults = {}, groups = {} }: Stack): string {
  const parts = {
    defaults,
    processes: Object.fromEntries(processes.map(({ name, settings }) => [name, settings])),
    groups,
  };
  const filled = Object.entries(parts).filter(([, part]) => Object.keys(part).length > 0);
  const document = new Document(Object.fromEntries(filled), { aliasDuplicateObjects: false });
  visit(document, {
    Collection(_, node, above) {
      const keys = above.flatMap((one) => ('key' in one && isScalar(one.key) ? [one.key.value] : []));
      const json = JSON.stringify(node);
      const isSetting = keys.length > (keys[0] === 'processes' ? 2 : 1);
      node.flow = json === '{}' || (isSetting && json.length <= inlineLengthMax && !json.includes('\\n'));
    },
  });
  return `${introduction}\n${document.toString({ lineWidth: 0 })}`;
}
