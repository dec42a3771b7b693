/** A project in the folder of a test: its files, its runs, and the commands that somebody types beside them. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect } from 'vitest';
import type { ProcessStatus, RunStatus } from '../../src/supervisor/control/protocol.ts';
import { Run, workplace } from './supervisor-harness.ts';

export interface Project {
  readonly cwd: string;
  /** Writes files, keyed by their paths. */
  write(files: Readonly<Record<string, string>>): void;
  /** Starts a command that ends with the test, and may leave nothing behind. */
  run(...args: string[]): Run;
  /** Resolves to the standard output, standard error and exit code of a command. */
  command(...args: string[]): Promise<[string, string, number | null]>;
  processes(): Promise<readonly ProcessStatus[]>;
}

/** Call this once in a file, outside of its tests. */
export function project(): Project {
  const place = workplace('SIGTERM', async (run) => {
    await expect.poll(() => run.survivors()).toEqual([]);
  });
  const command: Project['command'] = async (...args) => {
    const run = new Run(place.installation, { cwd: place.cwd, args });
    const { code } = await run.ended;
    return [run.stdout.toString(), run.stderr, code];
  };
  return {
    get cwd() {
      return place.cwd;
    },
    write(files) {
      for (const [path, text] of Object.entries(files)) {
        mkdirSync(dirname(join(place.cwd, path)), { recursive: true });
        writeFileSync(join(place.cwd, path), text);
      }
    },
    run: (...args) => place.run(args),
    command,
    async processes() {
      const status: RunStatus = JSON.parse((await command('status', '--json'))[0]);
      return status.processes;
    },
  };
}
