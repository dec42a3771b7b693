/** Writes a stack as a Procfile and as `clusterctl.yaml`. Pure. */
import { Document, isNode, isScalar, visit } from 'yaml';
import type { WrittenConfig } from '../../supervisor/config/schema.ts';
import type { Stack } from './stack.ts';

export const schemaFile = 'clusterctl.schema.json';

const introduction = `# yaml-language-server: $schema=./${schemaFile}
# How the processes of the Procfile run. In place of {}, a process can have:
#   port: 3000                 # a fixed PORT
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

/** Comments on top-level values whose meaning is not obvious, keyed by the key and its JSON. */
const comments: Readonly<Record<string, string>> = {
  'envFiles []': ' clusterctl loads no env file; remove this line unless the application loads .env itself',
  'envRules "compose"': ' the env files are read as Docker Compose reads them',
  'basePort "none"': ' no PORT is set; auto gives each checkout its own ports',
};

/** Returns the content of `clusterctl.yaml`, without empty sections. */
export function configOf({ project, processes, defaults, groups }: Stack): WrittenConfig {
  const settings = Object.fromEntries(processes.map((process) => [process.name, process.settings]));
  const sections = Object.entries({ ...project, defaults, processes: settings, groups });
  return Object.fromEntries(sections.filter(([, value]) => value !== undefined && JSON.stringify(value) !== '{}'));
}

export function configText(stack: Stack): string {
  const config = configOf(stack);
  const document = new Document(config, { aliasDuplicateObjects: false });
  for (const [key, value] of Object.entries(config)) {
    const node = document.get(key, true);
    if (isNode(node)) node.comment = comments[`${key} ${JSON.stringify(value)}`] ?? null;
  }
  visit(document, {
    Collection(_, node, above) {
      const keys = above.flatMap((ancestor) =>
        'key' in ancestor && isScalar(ancestor.key) ? [ancestor.key.value] : [],
      );
      const json = JSON.stringify(node);
      const isSetting = keys.length > (keys[0] === 'processes' ? 2 : 1);
      node.flow =
        json === '{}' ||
        keys[0] === 'envFiles' ||
        (isSetting && json.length <= inlineLengthMax && !json.includes('\\n'));
    },
  });
  return `${introduction}\n${document.toString({ lineWidth: 0 })}`;
}
