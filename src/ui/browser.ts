/** Opens addresses with the program that the desktop has for them. */
import { spawn } from 'node:child_process';

/** A browser that still runs after this time has started. Some stay in the foreground. */
const startedMs = 2_000;

/** Resolves to false if there is no such program, or if it reports a failure. */
export function openInBrowser(url: string): Promise<boolean> {
  return new Promise((resolve) => {
    const program = process.platform === 'darwin' ? 'open' : 'xdg-open';
    const child = spawn(program, [url], { stdio: 'ignore', detached: true });
    const timer = setTimeout(() => resolve(true), startedMs);
    const end = (isOpen: boolean) => {
      clearTimeout(timer);
      resolve(isOpen);
    };
    child.once('error', () => end(false));
    child.once('exit', (code) => end(code === 0));
    child.unref();
  });
}
