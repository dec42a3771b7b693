import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import type { Logger } from '../../src/server/log/logger.ts';
import { notifyInit } from '../../src/server/notify-init.ts';
import { silentLogger } from '../simulator/world/silent-logger.ts';

const folder = mkdtempSync(join(tmpdir(), 'notify-'));
afterAll(() => rmSync(folder, { recursive: true }));

/** Makes an environment whose systemd-notify runs the given shell text. */
function environment(text: string): NodeJS.ProcessEnv {
  const program = join(folder, 'systemd-notify');
  writeFileSync(program, `#!/bin/sh\n${text}\n`);
  chmodSync(program, 0o755);
  return { PATH: `${folder}:${process.env['PATH']}`, NOTIFY_SOCKET: '/run/some/socket', FOLDER: folder };
}

function logger(): { readonly log: Logger; readonly lines: string[] } {
  const lines: string[] = [];
  const note = (message: string, fields?: object) => void lines.push(`${message} ${JSON.stringify(fields ?? {})}`);
  return { log: { ...silentLogger, info: note, error: note }, lines };
}

it('systemd is told that the member is ready, if it wants to know', async () => {
  const { log, lines } = logger();
  await notifyInit(environment('echo "$NOTIFY_SOCKET $*" >"$FOLDER/told"'), log);
  expect(readFileSync(join(folder, 'told'), 'utf8')).toBe('/run/some/socket --ready\n');
  expect(lines).toEqual(['notifying init daemon {}', 'successfully notified init daemon {}']);
  await notifyInit({ ...environment('exit 9'), NOTIFY_SOCKET: '' }, log);
  expect(lines).toHaveLength(2);
});

it('the log says why systemd could not be told', async () => {
  const { log, lines } = logger();
  await notifyInit(environment('echo no such socket >&2; exit 1'), log);
  expect(lines.at(-1)).toBe('failed to notify systemd for readiness {"error":"no such socket"}');
});
