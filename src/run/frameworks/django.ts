/** What clusterctl knows of Django. hooks/sitecustomize.py moves its SQLite databases and uploads. Pure. */
import { delimiter } from 'node:path';
import type { EnvironmentVariables } from '../../base/environment-variables.ts';
import { type ConfiguredServers, databaseServer, evaluate } from './configured-servers.ts';
import type { Framework } from './framework.ts';

export const django: Framework = {
  marker: 'manage.py',
  commands: /\b(?:manage\.py|django(?:-admin)?|[aw]sgi)\b/,
  loaders: (hooks) => [{ variable: 'PYTHONPATH', item: hooks, separator: delimiter }],
  variables: () => ({}),
};

/** Whether the command runs the development server, which opens new connections for each request. */
export function keepsNoConnection(command: string): boolean {
  return /\srunserver(?:_plus)?\b/.test(command) && !/\s--nothreading\b/.test(command);
}

/** Reads the first entry of the last DATABASES, and the URLs of databases, caches and brokers, from a settings module. */
export function djangoServers(file: string, content: string, env: EnvironmentVariables): ConfiguredServers {
  const code = content.replace(/(?:^|[ \t])#.*/gm, '');
  const assignments = code.matchAll(/^DATABASES\s*=\s*\{\s*["']\w+["']\s*:\s*\{((?:[^{}]|\{[^{}]*\})*)\}/gm);
  const [, entry = ''] = [...assignments].at(-1) ?? [];
  const setting = (key: string) =>
    evaluate(new RegExp(`["']${key}["']\\s*:((?:[^,(]|\\([^)]*\\))*)`).exec(entry)?.[1] ?? "''", env);
  const database = databaseServer(file, { adapter: setting('ENGINE'), host: setting('HOST'), port: setting('PORT') });
  const urls = code.match(/(?<=["'])(?:postgres(?:ql)?|mysql|rediss?|amqp):\/\/[^"'\s{%]+(?=["'])/g) ?? [];
  return { urls: [...database.urls, ...urls], notes: database.notes };
}
