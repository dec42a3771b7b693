/** Reads the traps of a shell script from its text, without running it. Pure. */
import type { Signal } from './machine.ts';

/**
 * - `none`: the script has no trap.
 * - `other`: it has traps, but not for this signal.
 * - `deferrable`: the trap begins by exiting or by forwarding SIGTERM, so it can run after the children have exited.
 * - `own`: the trap does something else, which the children may need in order to exit.
 */
export type TrapKind = 'none' | 'other' | 'deferrable' | 'own';

/** The numbers that `trap` accepts on every system. */
const trapNumbers: Partial<Record<Signal, number>> = { SIGHUP: 1, SIGINT: 2, SIGQUIT: 3, SIGTERM: 15 };
const killChildren = /^kill(?: -(?:s )?(?:SIG)?TERM)?(?: --)?(?: (?:0|-\$\$|\$!|\$\{?\w+\}?|\$\(jobs -p\)))+$/;

export function trapKind(script: string, signal: Signal): TrapKind {
  const code = script.replace(/^[ \t]*#.*/gm, '');
  if (!/\btrap\s/.test(code)) return 'none';
  const name = signal.slice('SIG'.length);
  const mention = new RegExp(`\\s["']?(?:SIG)?${name}\\b(?!=)|\\btrap\\s.*\\s${trapNumbers[signal] ?? name}\\b`, 'i');
  if (!mention.test(code)) return 'other';
  const definitions = code.matchAll(/\b(\w+) *\(\)\s*\{((?:\$\{\w+\}|[^{}])*)\}/g);
  const functions = new Map([...definitions].map(([, called, body]) => [called, body]));
  const rest = code
    .replace(/\btrap (?:(['"])(.*?)\1|(\w+|-))[\w ]*/g, (trap, _, quoted?: string, word?: string) => {
      const action = quoted ?? word ?? '';
      return action === '-' || isDeferrable(functions.get(action) ?? action) ? '' : trap;
    })
    .replace(/^[ \t]*(?:echo|kill) [^;&\n]*/gm, '');
  return mention.test(rest) ? 'own' : 'deferrable';
}

function isDeferrable(action: string): boolean {
  const commands = action.replace(/"| *2> *\/dev\/null| *\|\| true/g, '').split(/;|&&|\n/);
  const first = commands
    .map((command) => command.trim())
    .find((command) => !/^(?:echo [^>|]*$|trap - |$)/.test(command));
  return /^exit\b/.test(action) || killChildren.test(first ?? '');
}
