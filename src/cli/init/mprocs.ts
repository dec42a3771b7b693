/** Carries over the processes of `mprocs.yaml`. Pure. */
import * as z from 'zod';
import { flag, maybe, type Note, readForeignFile, text, texts } from '../../base/files/foreign-file.ts';
import type { Problem } from '../../base/files/problem.ts';
import { ok, type Result } from '../../base/result.ts';
import { shellWord } from '../../base/shell/shell-word.ts';
import { accepted, entriesOf } from './foreign-settings.ts';
import { EntryNames, type Stack, scriptProcess } from './stack.ts';

const procSchema = z.object({
  shell: text,
  cmd: texts,
  cwd: text,
  env: maybe(z.record(z.string(), maybe(z.string().nullable()))),
  add_path: maybe(z.union([z.string(), z.array(z.string())])),
  autostart: flag,
  autorestart: flag,
  deps: texts,
  stop: maybe(z.union([z.string(), z.object({ cmd: z.string() })])),
});
type Proc = z.output<typeof procSchema>;

const fileSchema = z.object({
  procs: z.record(z.string(), maybe(z.union([z.string(), z.array(z.string()), procSchema])), {
    error: 'expected processes by their names',
  }),
});

export function fromMprocs(file: string, content: string): Result<Stack, readonly Problem[]> {
  const read = readForeignFile(file, content, fileSchema);
  if (!read.ok) return read;
  const names = new EntryNames();
  const procs = Object.entries(read.value.data.procs).flatMap(([key, given = {}]) => {
    const note: Note = (path, reason) => read.value.note(['procs', key, ...path], reason);
    const proc: Proc = typeof given === 'string' ? { shell: given } : Array.isArray(given) ? { cmd: given } : given;
    const script = proc.shell ?? proc.cmd?.map(shellWord).join(' ');
    if (script) return [{ key, name: names.take(key), proc, script, note }];
    note([], 'it has no command');
    return [];
  });
  const entries = new Map(procs.map(({ key, name }) => [key, name]));
  const processes = procs.map(({ name, proc, script, note }) => {
    if (proc.autorestart)
      note(['autorestart'], 'now also restarts after a failure within 1s, and at most 10 times in 5m: see maxRestarts');
    const settings = { dependsOn: entriesOf(proc.deps ?? [], entries, note), ...settingsOf(proc) };
    return scriptProcess(name, unsetting(proc) + script, 'sh', accepted(settings, note));
  });
  return ok({
    sources: [file],
    project: { envFiles: [], basePort: 'none' },
    processes,
    // Every process has a terminal in mprocs, and some watchers exit without one.
    defaults: { tty: true },
    notCarriedOver: read.value.notes(),
  });
}

function settingsOf({ cwd, env = {}, add_path, autostart, autorestart, stop }: Proc) {
  const set = Object.fromEntries(Object.entries(env).filter(([, value]) => value != null));
  return {
    cwd: cwd?.replace(/^<CONFIG_DIR>/, '.'),
    env: { ...set, ...(add_path && { PATH: [set['PATH'] ?? '$PATH', add_path].flat().join(':') }) },
    autostart,
    restart: autorestart ? 'on-failure' : undefined,
    ...(typeof stop === 'string' ? { stopSignal: stop } : { stop: stop?.cmd }),
  };
}

/** Returns the beginning of a command that removes the variables which are set to null. */
function unsetting({ env = {} }: Proc): string {
  const names = Object.keys(env).filter((name) => env[name] === null);
  return names.length === 0 ? '' : `unset ${names.map(shellWord).join(' ')}; `;
}
