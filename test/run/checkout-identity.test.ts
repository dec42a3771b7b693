/** What identifies a run, and what 0.10.0 has stored under other keys. The old files have the format of that release. */
import { createHash } from 'node:crypto';
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { DataRecords } from '../../src/run/isolation/files/data-records.ts';
import { repeatsTestFlags, testFlagsEnv } from '../../src/run/isolation/routing/test-flags.ts';
import { askDevelopment } from '../../src/run/isolation/servers/development.ts';
import { formerHistory, inheritHistory } from '../../src/run/logs/former-history.ts';
import { defaultOptions } from '../../src/run/options.ts';
import { StateFolder } from '../../src/run/state/state-folder.ts';
import { askSupervisor } from '../../src/supervisor/control/client.ts';
import type { Handler } from '../../src/supervisor/control/connection.ts';
import { type Source, socketPath, sourceText } from '../../src/supervisor/control/path.ts';
import type { ControlReply } from '../../src/supervisor/control/protocol.ts';
import { ControlServer } from '../../src/supervisor/control/server.ts';
import { reserveBasePort } from '../../src/supervisor/ports/checkout-ports.ts';

let root = '';
const at = (path: string): string => join(root, path);
const procfile = (path: string): Source => ({ type: 'procfile', file: at(path) });
const hashOf = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, 16);
const keyOf = (path: string): string => hashOf(`procfile:${at(path)}`);

function write(path: string, content: string | object): void {
  mkdirSync(dirname(at(path)), { recursive: true, mode: 0o700 });
  writeFileSync(at(path), typeof content === 'string' ? content : JSON.stringify(content));
}

beforeEach(() => {
  root = realpathSync(mkdtempSync(join(tmpdir(), 'ctl-')));
  for (const name of ['HOME', 'XDG_RUNTIME_DIR']) vi.stubEnv(name, root);
  vi.stubEnv('XDG_STATE_HOME', at('state'));
  for (const file of ['main/Procfile', 'one/Procfile.dev', 'two/README', 'clusterctl/README']) write(file, '');
  for (const checkout of ['one', 'two']) symlinkSync('../main/Procfile', at(`${checkout}/Procfile`));
  symlinkSync('Procfile.dev', at('one/Procfile.link'));
  symlinkSync('one', at('alias'));
});
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(root, { recursive: true });
});

/** Listens as a supervisor of `main/Procfile` would, at the socket with this key. */
async function listen(key: string, answer?: Handler['answer']): Promise<string> {
  const socket = at(`clusterctl/${key}.sock`);
  const status = { pid: process.pid, source: at('main/Procfile') };
  const reply = { ok: true, status, holdings: [] } as unknown as ControlReply; // no other field is read
  const listening = await ControlServer.listen(socket, { answer: answer ?? (async () => reply) } as Handler);
  if (listening.type === 'listening') onTestFinished(() => listening.server.close());
  return socket;
}

function noteOldRun(checkout: string): void {
  const note = { type: 'procfile', file: at(`${checkout}/Procfile`), pid: process.pid, folders: [at(checkout)] };
  write(`clusterctl/${keyOf('main/Procfile')}.from`, note);
}

it.each([
  ['an ordinary file', 'main/Procfile', 'main/Procfile'],
  ['a link within the folder', 'one/Procfile.link', 'one/Procfile.dev'],
  ['a file in a linked folder', 'alias/Procfile.link', 'one/Procfile.dev'],
  ['a link into another folder', 'one/Procfile', 'one/Procfile'],
  ['such a link in a linked folder', 'alias/Procfile', 'one/Procfile'],
  ['a deleted file in a linked folder', 'alias/gone/Procfile', 'one/gone/Procfile'],
])('the key of %s', (_, path, identity) => {
  expect(socketPath('/run', procfile(path))).toBe(`/run/${keyOf(identity)}.sock`);
});

it('inside a test, -f means the test only in its own checkout', () => {
  const isMeant = (path: string) => repeatsTestFlags({ ...defaultOptions, procfile: at(path) }, procfile(path), root);
  const [[name = '', description = ''] = []] = Object.entries(
    testFlagsEnv({ ...defaultOptions, procfile: at('one/Procfile') }),
  );
  vi.stubEnv(name, description);
  expect([isMeant('alias/Procfile'), isMeant('two/Procfile')]).toEqual([true, false]);
});

it('a request that throws gets an error, and the next request a reply', async () => {
  const socket = await listen('key', async ({ command }) => {
    throw new Error(`no ${command}`);
  });
  for (const command of ['ports', 'holdings'] as const)
    expect(await askSupervisor(socket, { command })).toEqual({ ok: false, error: `no ${command}` });
});

describe('a run that 0.10.0 has started from a linked Procfile', () => {
  it('is seen by a test', async () => {
    await listen(keyOf('main/Procfile'));
    noteOldRun('one');
    expect(await askDevelopment(at('one/Procfile'))).toMatchObject([{ hasProcfile: true, holdings: [] }]);
    expect(await askDevelopment(at('two/Procfile'))).toMatchObject([{ isOfProject: false, holdings: [] }]);
  });

  it('has left a history that stays readable in its checkout, and continues there', () => {
    const [former, own] = [
      `state/clusterctl/${keyOf('main/Procfile')}-logs`,
      `state/clusterctl/${keyOf('one/Procfile')}-logs`,
    ];
    for (const name of ['web.log', 'web.log.1', 'writer']) write(`${former}/${name}`, '#1 o 4\nold\n');
    const histories = () => ['one', 'two'].map((name) => formerHistory(procfile(`${name}/Procfile`)));
    noteOldRun('one');
    expect(histories()).toEqual([at(former), null]);

    // After a reboot, only the state folder shows which checkout an earlier release has run.
    rmSync(at('clusterctl'), { recursive: true });
    mkdirSync(at('one/.clusterctl'));
    new StateFolder({ ...defaultOptions, procfile: at('two/Procfile') }).restore();
    expect(histories()).toEqual([at(former), null]);

    const inherit = () => inheritHistory(procfile('one/Procfile'), () => expect.unreachable());
    inherit();
    expect(readdirSync(at(own))).toEqual(['web.log', 'web.log.1']);
    write(`${own}/web.log`, 'newer');
    inherit();
    expect([own, former].map((folder) => readFileSync(at(`${folder}/web.log`), 'utf8'))).toEqual([
      'newer',
      '#1 o 4\nold\n',
    ]);
  });

  it("has left records that still protect development's data", () => {
    const record = (path: string, fields: object) =>
      write(`state/clusterctl/data/${hashOf(at(path))}.json`, { path: at(path), ...fields });
    write(`state/clusterctl/${keyOf('main/Procfile')}-logs/db.log`, '');
    record('one/data', { owner: 'start' });
    record('main/Procfile', { complete: ['db'] });
    const records = new DataRecords(at('one/Procfile'), () => {});
    expect(records.ownerOf(at('one/data'), 'db')).toBe('start');
    expect(records.ownerOf(at('one/other'), 'script')).toBe('probably-start');
    expect(records.ownerOf(at('one/fixture'), 'db')).toBe('unknown');
  });
});

it('a link within the folder shares the ports of its target, unless 0.10.0 has reserved ports for the link', async () => {
  const reserve = (path: string) =>
    reserveBasePort(
      { procfile: sourceText(procfile(path)), formerKey: at(path), offsets: [0], fixedPorts: [] },
      at('ports'),
      () => {},
    );
  const ofTarget = await reserve('one/Procfile.dev');
  expect(await reserve('one/Procfile.link')).toEqual(ofTarget);
  const link = at('one/Procfile.link');
  write(`ports/${hashOf(link)}.json`, { procfile: link, basePort: 13_001, lastPort: 13_201, pids: [process.pid] });
  expect([await reserve('one/Procfile.link'), await reserve('one/Procfile.dev')]).toEqual([
    { ok: true, value: 13_001 },
    ofTarget,
  ]);
});
