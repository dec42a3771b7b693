/** Asks the real Docker Compose what env files mean. `config` needs no engine. */
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { programOnPath } from '../real-etcd/real-etcd.ts';

/** `docker_tools` in .ci/tools.sh installs the newest Compose here. */
const installed = '/var/tmp/clusterctl-ci/compose/bin/docker-compose';

export const composeProgram = existsSync(installed) ? installed : programOnPath('docker-compose');

/** Resolves to the values that Compose gives these variables, or to null if Compose refuses the files. */
export async function composeValues(
  texts: readonly string[],
  names: readonly string[],
  env: Readonly<Record<string, string>>,
): Promise<Record<string, string> | null> {
  const cwd = mkdtempSync(join(tmpdir(), 'ctl-compose-'));
  try {
    // A name without a value passes the variable on, if the variable is set.
    writeFileSync(join(cwd, 'compose.yaml'), JSON.stringify({ services: { web: { image: 'x', environment: names } } }));
    for (const [at, text] of texts.entries()) writeFileSync(join(cwd, `${at}.env`), text);
    const words = [...texts.flatMap((_, at) => ['--env-file', `${at}.env`]), 'config', '--format', 'json'];
    const options = { cwd, env: { HOME: cwd, ...env }, extendEnv: false, reject: false };
    const { exitCode, stdout, stderr } = await execa(composeProgram ?? '', words, options);
    if (exitCode !== 0 && /\d\.env/.test(stderr)) return null;
    if (exitCode !== 0) throw new Error(`Compose has failed: ${stderr}`);

    const values: Record<string, string | null> = JSON.parse(stdout).services.web.environment;
    // The output is a Compose file, which doubles each dollar sign.
    const set = Object.entries(values).flatMap(([name, value]) =>
      value === null ? [] : [[name, value.replaceAll('$$', () => '$')]],
    );
    return Object.fromEntries(set);
  } finally {
    rmSync(cwd, { recursive: true });
  }
}
