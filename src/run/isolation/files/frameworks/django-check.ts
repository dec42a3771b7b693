/**
 * Finds a Django that has not loaded its hook, and so uses development's SQLite database. That happens with `python -I`, and behind a
 * launcher such as opentelemetry-instrument, whose own sitecustomize hides the next one.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { pause } from '../../../../base/async/pause.ts';
import { system } from '../../../../base/system/system.ts';
import type { SupervisedProcess } from '../../../../supervisor/process/process.ts';
import { namesIn } from '../../../../supervisor/small-files.ts';
import { namesByPid } from '../../../addresses/outside-calls.ts';
import { hasOnlyTestData } from '../data-records.ts';
import { databaseName, isSqlite, isWritable } from '../databases.ts';
import { django } from './django.ts';
import { projectRoots } from './project-roots.ts';

/** Django reads its settings before it imports the application, but gunicorn listens even before that. */
const settingsWithinMs = 15_000;
const pollMs = 100;
/** gunicorn may rename its processes, and uWSGI embeds the interpreter. */
const interpreter = /^\S*(?:python|gunicorn|uwsgi)[^\s/]*(?:\s|$)/i;

/** Returns the SQLite files with development's data that are beside a `manage.py`, or one folder further down. */
export function djangoSqliteFiles(roots: readonly string[]): readonly string[] {
  return projectRoots(roots.filter((root) => existsSync(join(root, django.marker))))
    .flatMap((folder) => namesIn(folder).flatMap((name) => (databaseName.test(name) ? join(folder, name) : [])))
    .filter((path) => isSqlite(path) && isWritable(path) && !hasOnlyTestData(path));
}

/**
 * Resolves to the names of the processes that run Django, and of which no part is in `hooked`. That set grows meanwhile. Only living parts
 * count, because `manage.py migrate && opentelemetry-instrument gunicorn` has the hook only in its first command.
 */
export async function unhookedProcesses(
  processes: readonly SupervisedProcess[],
  hooked: ReadonlySet<number>,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const endMs = performance.now() + settingsWithinMs;
  for (;;) {
    const parts = [...namesByPid(processes, await system.environments())];
    const withHook = new Set(parts.flatMap(([pid, name]) => (hooked.has(pid) ? name : [])));
    const others = parts.filter(([, name]) => !withHook.has(name));
    const programs = others.length === 0 ? null : system.programs();
    const names = others.flatMap(([pid, name]) => {
      const command = programs?.program(pid).command ?? '';
      return interpreter.test(command) && django.commands.test(command.replace(/^\S*\//, '')) ? name : [];
    });
    if (signal.aborted) return [];
    if (names.length === 0 || performance.now() > endMs) return [...new Set(names)];
    await pause(pollMs, signal);
  }
}
