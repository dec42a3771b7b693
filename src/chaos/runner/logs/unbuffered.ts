/** Makes the runtimes that buffer their output to a pipe write each line at once. A signal would end them with the lines unwritten. */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import type { EnvironmentVariables } from '../../../base/shell/environment-variables.ts';
import { unbufferedVariables } from '../../../run/processes/unbuffered.ts';

const stdbufMs = 5_000;

/** Returns a function that gives the variables to add to the environment of a process. `folder` gets a file that Ruby loads. */
export function unbuffering(folder: string): (env: EnvironmentVariables) => EnvironmentVariables {
  const library = stdbufLibrary();
  return (env) => {
    const before = (name: string, option: string) => ({ [name]: `${option} ${env[name] ?? ''}`.trim() });
    return {
      ...unbufferedVariables(env, folder),
      // PERL5OPT takes code only after the name of a module. With (), that imports nothing.
      ...before('PERL5OPT', '-Mstrict();$|=1'),
      ...(library !== null &&
        env['LD_PRELOAD'] === undefined && {
          LD_PRELOAD: library,
          _STDBUF_O: 'L',
          // AddressSanitizer would refuse to start after a preloaded library.
          ...before('ASAN_OPTIONS', 'verify_asan_link_order=0'),
        }),
    };
  };
}

/** Returns the library with which `stdbuf` changes the buffering of C's stdio, or null if this system has none. */
function stdbufLibrary(): string | null {
  const options = { env: { PATH: process.env['PATH'] }, encoding: 'utf8', timeout: stdbufMs } as const;
  const { status, stdout } = spawnSync('stdbuf', ['-oL', 'printenv', 'LD_PRELOAD'], options);
  return status === 0 && existsSync(stdout.trim()) ? stdout.trim() : null;
}
