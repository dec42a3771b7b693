/** Parses `bin/dev`, the shell script by which Rails projects start foreman or overmind. Pure. */
import { shellWords } from '../../base/shell/shell-word.ts';

export const launcherFile = 'bin/dev';

export interface Launcher {
  /** The value of `--procfile`. */
  procfile?: string;
  /** The value of `--port`, which wins over env files. */
  portFlag?: number;
  /** The PORT or OVERMIND_PORT that the script exports. Env files win over it. */
  defaultPort?: number;
  envFiles?: readonly string[];
  /** One for each line that has no equivalent. A note quotes no value, because a value may be a secret. */
  readonly notes: string[];
}

const startCommand = /\b(?:(?:foreman|overmind|goreman|honcho|forego) s(?:tart)?|exec hivemind)\b(.*)/;
/** Matches comments, control flow, messages and the installation of foreman. */
const boilerplate = /^(?:#|$|(?:if|elif|then|else|fi|echo|set|exit|gem install)\b)/;

export function parseLauncher(script: string): Readonly<Launcher> {
  const launcher: Launcher = { notes: [] };
  if (script === '') return launcher;
  if (!startCommand.test(script)) return { notes: [`${launcherFile}: this script is not run`] };
  for (const [index, text] of script.split('\n').entries()) {
    const line = text.trim();
    if (boilerplate.test(line)) continue;
    const note = (message: string) => void launcher.notes.push(`${launcherFile}:${index + 1}: ${message}`);
    const assignments = [...line.replace(startCommand, '').matchAll(/(?<=^|\s)(\w+)=(\S*)/g)];
    for (const [, name, value = ''] of assignments) {
      const port = name === 'PORT' || name === 'OVERMIND_PORT' ? parsePort(value) : null;
      if (port === null) note(`${name} is not set: add it to defaults.env in clusterctl.yaml`);
      else launcher.defaultPort = port;
    }
    const [, args] = startCommand.exec(line) ?? [];
    if (args !== undefined) Object.assign(launcher, parseFlags(args, note));
    else if (assignments.length === 0) note('this command is not run');
  }
  return launcher;
}

function parseFlags(line: string, note: (message: string) => void): Partial<Launcher> {
  const flags: Partial<Launcher> = {};
  const args = [...(shellWords(line.replace(/(?<=\s--\w+)=/g, ' ')) ?? [])];
  for (let arg = args.shift(); arg !== undefined; arg = args.shift()) {
    const value = /^-(?:[pefm]|-port|-env|-procfile|-formation)$/.test(arg) ? (args.shift() ?? '') : '';
    const port = arg === '-p' || arg === '--port' ? parsePort(value) : null;
    if (port !== null) flags.portFlag = port;
    else if ((arg === '-e' || arg === '--env') && !value.includes('$'))
      flags.envFiles = value.split(',').filter((file) => file !== '/dev/null' && file !== '');
    else if ((arg === '-f' || arg === '--procfile') && /^(?:\.\/)?[\w.-]+$/.test(value))
      flags.procfile = value.replace('./', '');
    else if (!/^(?:\$@|\$PORT|(?:\.\/)?Procfile\.dev)$/.test(value || arg))
      note(`the argument ${arg} is not applied: pass it to clusterctl start`);
  }
  return flags;
}

/** Accepts a number, or a default as in `${PORT:-3000}`. */
function parsePort(value: string): number | null {
  const [, digits] = /^["']?(?:\$\{\w*PORT:?[-=])?([1-9]\d{1,4})\}?["']?$/.exec(value) ?? [];
  return digits === undefined ? null : Number(digits);
}
