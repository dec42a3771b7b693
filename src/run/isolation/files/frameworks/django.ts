/** What clusterctl knows of Django. preload/clusterctl_django.py moves its SQLite databases and uploads. Pure. */
import type { EnvironmentVariables } from '../../../../base/shell/environment-variables.ts';
import {
  type ConfiguredServers,
  type DatabaseSettings,
  databaseServer,
  evaluate,
} from '../../servers/configured-servers.ts';
import type { Framework } from './framework.ts';

export const django: Framework = {
  marker: 'manage.py',
  commands: /\b(?:manage\.py|django(?:-admin)?|[aw]sgi)\b/,
  hook: 'clusterctl_django.py',
  variables: () => ({}),
};

/** Whether the command runs the development server, which opens new connections for each request. */
export function keepsNoConnection(command: string): boolean {
  return /\srunserver(?:_plus)?\b/.test(command) && !/\s--nothreading\b/.test(command);
}

/** Returns the path of the settings module that a `manage.py` names, relative to that file. */
export function djangoFile(manage: string): string | null {
  const [, module] = /DJANGO_SETTINGS_MODULE["'],\s*["']([\w.]+)/.exec(manage) ?? [];
  return module === undefined ? null : `${module.replaceAll('.', '/')}.py`;
}

/** Reads the first entry of the last DATABASES, and the URLs of databases, caches and brokers, from a settings module. */
export function djangoServers(file: string, content: string, env: EnvironmentVariables): ConfiguredServers {
  const database = databaseServer(file, djangoDatabases(content, env)[0] ?? {});
  const urls =
    withoutComments(content).match(/(?<=["'])(?:postgres(?:ql)?|mysql|rediss?|amqp):\/\/[^"'\s{%]+(?=["'])/g) ?? [];
  return { urls: [...database.urls, ...urls], notes: database.notes };
}

/** Reads the entries of the last DATABASES, up to the first that is no dictionary. */
export function djangoDatabases(content: string, env: EnvironmentVariables): readonly DatabaseSettings[] {
  const [, rest = ''] =
    [...withoutComments(content).matchAll(/^DATABASES\s*=\s*\{(?=(\s*["']\w+["']\s*:\s*\{.*))/gms)].at(-1) ?? [];
  return [...rest.matchAll(/[\s,]*["']\w+["']\s*:\s*\{((?:[^{}]|\{[^{}]*\})*)\}/gy)].map(([, entry = '']) => {
    const setting = (key: string): string =>
      evaluate(
        new RegExp(`["']${key}["']\\s*:(\\s*(?:'[^']*'|"[^"]*")?(?:[^,(]|\\([^)]*\\))*)`).exec(entry)?.[1] ?? "''",
        env,
      );
    const [adapter, host, port] = [setting('ENGINE'), setting('HOST'), setting('PORT')];
    return { adapter, host, port, username: setting('USER'), password: setting('PASSWORD'), database: setting('NAME') };
  });
}

function withoutComments(content: string): string {
  return content.replace(/(?:^|[ \t])#.*/gm, '');
}
