/** Carries over the processes of `process-compose.yaml`. Pure. */
import { isAbsolute, join } from 'node:path';
import * as z from 'zod';
import { count, flag, maybe, type Note, readForeignFile, text, texts } from '../../base/files/foreign-file.ts';
import type { Problem } from '../../base/files/problem.ts';
import { ok, type Result } from '../../base/result.ts';
import { shellWord } from '../../base/shell/shell-word.ts';
import { accepted, entriesOf } from './foreign-settings.ts';
import { EntryNames, type Stack, type StackProcess, scriptProcess } from './stack.ts';

const variables = {
  environment: maybe(
    z.union([z.array(maybe(z.string().regex(/^\w+=/))), z.record(z.string().regex(/^\w+$/), z.string())]),
  ),
  vars: maybe(z.record(z.string(), text)),
};

const processSchema = z.object({
  ...variables,
  command: text,
  entrypoint: texts,
  working_dir: text,
  env_file: text,
  namespace: maybe(z.string().regex(/^[A-Za-z].{0,35}$/)),
  replicas: count,
  disabled: flag,
  is_foreground: flag,
  is_daemon: flag,
  is_tty: flag,
  is_interactive: flag,
  depends_on: maybe(z.record(z.string(), maybe(z.object({ condition: text })))),
  ready_log_line: text,
  readiness_probe: maybe(
    z.object({
      exec: maybe(z.object({ command: z.string() })),
      http_get: maybe(z.object({ scheme: text, host: text, port: text, path: text, status_code: count })),
      timeout_seconds: count,
    }),
  ),
  availability: maybe(
    z.object({ restart: maybe(z.enum(['no', 'on_failure', 'always'])), backoff_seconds: count, max_restarts: count }),
  ),
  shutdown: maybe(z.object({ command: text, signal: count, timeout_seconds: count, parent_only: flag })),
  watch: maybe(z.object({ paths: z.array(z.object({ path: z.string(), exclude: texts })), debounce: text })),
});
type Process = z.output<typeof processSchema>;

const fileSchema = z.object({
  ...variables,
  version: text,
  disable_env_expansion: flag,
  shell: maybe(z.object({ shell_command: text, shell_argument: maybe(z.literal('-c')) })),
  processes: z.record(z.string(), maybe(processSchema), { error: 'expected processes by their names' }),
});
type File = z.output<typeof fileSchema>;

/** What a process needs to know about the others, which are named as in the file. */
interface Project {
  readonly file: File;
  readonly entries: ReadonlyMap<string, string>;
  /** The processes whose exit another process waits for. */
  readonly tasks: ReadonlySet<string>;
}

/** Only these have the same number on Linux and macOS. */
const signals: Readonly<Record<number, string>> = { 1: 'HUP', 2: 'INT', 3: 'QUIT', 15: 'TERM' };
/** process-compose runs commands with bash. This matches what commonly fails in another `/bin/sh`. */
const bashSyntax =
  /\[\[|[<>=]\(|&>|\|&|<<<|==|\+=|(?<!\$)\(\(|\$'|\$\{\w+(?:[/^,[]|:\d)|\{[\w.-]*(?:,|\.\.)|\/dev\/tcp|\becho -e|\b(?:source|pipefail|pushd|declare|shopt|function|RANDOM|SECONDS|BASH\w*|SIG[A-Z]+\d?|trap|let|disown|mapfile|readarray|typeset|read -\w+|wait -n|exec -a)\b/;

export function fromProcessCompose(name: string, content: string): Result<Stack, readonly Problem[]> {
  const read = readForeignFile(name, content, fileSchema);
  if (!read.ok) return read;
  const { data: file, note, notes } = read.value;
  const names = new EntryNames();
  const all = Object.entries(file.processes).flatMap(([key, process]) => {
    if (process?.command || process?.entrypoint) return [{ key, process, entry: names.take(key) }];
    note(['processes', key], 'it has no command');
    return [];
  });
  const waits = all.flatMap(({ process }) => Object.entries(process.depends_on ?? {}));
  const tasks = new Set(waits.filter(([, how]) => how?.condition?.startsWith('process_completed')).map(([key]) => key));
  const project = { file, tasks, entries: new Map(all.map(({ key, entry }) => [key, entry])) };
  const processes = all.map(({ key, process }) =>
    carried(key, process, project, (path, reason) => note(['processes', key, ...path], reason)),
  );
  const namespaces = new Map<string, string[]>();
  for (const { process, entry } of all)
    if (process.namespace !== undefined)
      namespaces.set(process.namespace, [...(namespaces.get(process.namespace) ?? []), entry]);
  const groups = Object.fromEntries([...namespaces].map(([namespace, members]) => [names.take(namespace), members]));
  const defaults = accepted({ env: Object.fromEntries(environmentOf(file).filter(isPlain)) }, note);
  return ok({ sources: [name], project: { basePort: 'none' }, processes, defaults, groups, notCarriedOver: notes() });
}

function carried(key: string, given: Process, project: Project, note: Note): StackProcess {
  const { file, entries, tasks } = project;
  const process = withTemplates(given, file, note);
  const { working_dir: cwd, env_file: envFile, shutdown, watch } = process;
  const inFolder = (path: string) => (isAbsolute(path) ? path : join(cwd ?? '', path));
  const env = Object.fromEntries(environmentOf(process).filter(isPlain));
  if (process.is_daemon && !shutdown?.command)
    note(['is_daemon'], 'give it `pidFile` or `stop`, or its daemon is ended at once');
  const computed = environmentOf(file).flatMap((variable) => (isPlain(variable) ? [] : variable[0]));
  if (envFile && computed.length > 0) note(['env_file'], `the global ${computed.join(', ')} now wins over this file`);
  const { restart = 'no', max_restarts: maxRestarts } = process.availability ?? {};
  if (restart !== 'no' && !maxRestarts) note(['availability'], 'now restarts at most 10 times in 5m: see maxRestarts');
  const ignore = watch?.paths.flatMap(({ exclude = [] }) => exclude) ?? [];
  const settings = {
    cwd,
    replicas: process.replicas,
    dependsOn: dependenciesOf(process, project, note),
    ...(tasks.has(key) ? { ready: 'finished' } : readinessOf(process, file)),
    ...(env['PORT'] !== undefined && { port: undefined }),
    restart: restartOf(process),
    autostart: process.disabled || process.is_foreground ? false : undefined,
    tty: process.is_tty || process.is_interactive || process.is_foreground,
    stop: shutdown?.command && shellLine(shutdown.command, process, file),
    stopSignal: shutdown?.signal && (signals[shutdown.signal] ?? shutdown.signal),
    signalChildren: shutdown?.parent_only ? false : undefined,
    grace: seconds(shutdown?.timeout_seconds),
    watch: watch && {
      paths: watch.paths.map(({ path }) => inFolder(path)),
      debounce: watch.debounce,
      ...(ignore.length > 0 && { ignore }),
    },
    envFile: envFile && inFolder(envFile),
    env: { PC_PROC_NAME: key, ...(!hasReplicas(process) && { PC_REPLICA_NUM: '0' }), ...env },
  };
  const script = (process.command || (process.entrypoint ?? []).map(shellWord).join(' ')).trim();
  if (!file.disable_env_expansion && script.match(/'[^']*'|"[^"]*"/g)?.some((part) => /^'.*(?<!\$)\$\{/s.test(part)))
    note(['command'], 'variables in single quotes are no longer filled in');
  const command = script.includes('\n') ? withVariables(script, process, file) : shellLine(script, process, file);
  return scriptProcess(entries.get(key) ?? key, command, shellOf(file), accepted(settings, note));
}

/** Fills in the templates that only name a variable, such as `{{.VERSION}}`, and notes all others. */
function withTemplates(process: Process, file: File, note: Note): Process {
  const values = new Map(Object.entries({ ...file.vars, ...process.vars }));
  const fill = (key: string, template: string) => {
    const [, name = ''] = /^\{\{ *\.(\w+) *\}\}$/.exec(template) ?? [];
    const value = key === 'command' && name === 'PC_REPLICA_NUM' ? `\${${name}}` : values.get(name);
    if (value === undefined) note([], `the template ${template} in its ${key}`);
    return value ?? template;
  };
  return JSON.parse(JSON.stringify(process), (key, value) =>
    typeof value === 'string' ? value.replace(/\{\{[^{}]*\}\}/g, (template) => fill(key, template)) : value,
  );
}

function dependenciesOf({ depends_on = {} }: Process, { file, entries, tasks }: Project, note: Note): string[] {
  for (const [key, { condition = 'process_started' } = {}] of Object.entries(depends_on)) {
    const { disabled, is_daemon: isDaemon, readiness_probe: probe, ready_log_line: line } = file.processes[key] ?? {};
    if (condition === 'process_completed') note(['depends_on', key], `${key} now has to succeed, not only to end`);
    const hasCheck = (probe?.exec ?? probe?.http_get ?? line) !== undefined;
    if (!condition.startsWith('process_completed') && (tasks.has(key) || (isDaemon && !hasCheck)))
      note(['depends_on', key], `now waits until the command of ${key} has exited`);
    else if (condition === 'process_started' && hasCheck)
      note(['depends_on', key], `${key} now has to be ready, not only started`);
    if (disabled) note(['depends_on', key], `${key} is disabled, but now starts with this process`);
  }
  return entriesOf(Object.keys(depends_on), entries, note);
}

function readinessOf(process: Process, file: File) {
  const { exec, http_get, timeout_seconds } = process.readiness_probe ?? {};
  const timeout = seconds(timeout_seconds);
  if (exec) return { ready: { exec: shellLine(exec.command, process, file), timeout } };
  if (http_get) {
    const { scheme = 'http', host = '127.0.0.1', port = '', path = '', status_code: status } = http_get;
    const http = `${scheme.toLowerCase()}://${host}${port && `:${port}`}/${path.replace(/^\//, '')}`;
    // A server that reads PORT must keep the port that its probe checks.
    const isOwn = /^\d+$/.test(port) && ['127.0.0.1', 'localhost', '0.0.0.0'].includes(host);
    return { ready: { http, status, timeout }, port: isOwn ? Number(port) : undefined };
  }
  if (process.ready_log_line) return { ready: { log: process.ready_log_line.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&') } };
  return process.is_daemon ? { ready: 'finished' } : {};
}

function restartOf({ availability: { restart, backoff_seconds, max_restarts } = {} }: Process) {
  const when = restart?.replace('_', '-');
  if (when === undefined || !(backoff_seconds || max_restarts)) return when;
  return {
    when,
    ...(backoff_seconds && { initial: seconds(backoff_seconds), max: seconds(backoff_seconds) }),
    maxRestarts: max_restarts || undefined,
  };
}

/** Returns a command for `/bin/sh` that does what the script does in the file's own shell. */
function shellLine(script: string, process: Process, file: File): string {
  const whole = withVariables(script, process, file);
  const isPortable = /(?:^|\/)(?:ba)?sh$/.test(shellOf(file)) && !bashSyntax.test(whole);
  return isPortable ? whole : `${shellOf(file)} -c ${shellWord(whole)}`;
}

/** Puts the variables that are made of others before a script, because only a shell fills those in. */
function withVariables(script: string, process: Process, file: File): string {
  const isExpanded = file.disable_env_expansion !== true;
  const quoted = (value: string) =>
    isExpanded ? `"${value.replace(/["`\\]|\$\$|\$(?=\()/g, (sign) => `\\${sign[0]}`)}"` : shellWord(value);
  const exports = [...new Map([...environmentOf(file), ...environmentOf(process)])]
    .filter((variable) => !isPlain(variable))
    .map(([name, value]) => `export ${name}=${quoted(value)}; `);
  const whole = exports.join('') + (isExpanded ? script.split('$$').join('$') : script);
  return hasReplicas(process) ? `export PC_REPLICA_NUM=$((\${PS##*.} - 1)); ${whole}` : whole;
}

function hasReplicas({ replicas = 1 }: Process): boolean {
  return replicas > 1;
}

type Variable = readonly [name: string, value: string];

function environmentOf({ environment = [] }: Pick<Process, 'environment'>): Variable[] {
  if (!Array.isArray(environment)) return Object.entries(environment);
  return environment.flatMap((line) =>
    line ? [[line.slice(0, line.indexOf('=')), line.slice(line.indexOf('=') + 1)] as const] : [],
  );
}

function isPlain([, value]: Variable): boolean {
  return !value.includes('$');
}

function shellOf({ shell }: File): string {
  return shellWord(shell?.shell_command ?? 'bash');
}

/** In process-compose, 0 stands for the default. */
function seconds(value: number | undefined): string | undefined {
  return value ? `${value}s` : undefined;
}
