/** Keeps SIGUSR1 from opening Node's debugger, through which every user of the machine could run code in this process. */
import { nodeFlags } from './node.ts';

/**
 * Gives the debugger a multicast address, on which nothing can listen. `scripts/node.sh` has the same flag. `--disable-sigusr1` would not do:
 * it leaves the signal blocked, so that no listener gets it, and the supervisor could not forward it.
 */
const noAddress = '--inspect-port=[ff00::]:0';
/** Node opens the debugger from another thread, so a signal that came before the listener may take effect this much later. */
const lateMs = 100;

/** Takes SIGUSR1 away from Node. If the signal came while Node started, closes the debugger again. */
export function keepDebuggerClosed(): void {
  process.on('SIGUSR1', () => {});
  if (process.execArgv.includes(noAddress) || asksForDebugger(nodeFlags)) return;
  // This is `inspector.close()`, whose module takes more than a millisecond to load.
  const close = () => Reflect.get(process, '_debugEnd')?.();
  close();
  setTimeout(close, lateMs).unref();
}

/** Returns the flags with which a new Node that has these options cannot open the debugger even while it starts. */
export function closedDebuggerFlags(options: readonly string[]): readonly string[] {
  return asksForDebugger(options) ? [] : [noAddress];
}

/** Editors that open the debugger from a preloaded script set `--inspect-publish-uid`, which counts too. */
function asksForDebugger(options: readonly string[]): boolean {
  return options.some((option) => /--inspect(?!-port)/.test(option));
}
