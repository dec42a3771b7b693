/** `clusterctl export`: the files run what `start` runs, and nobody else's files are lost. */

import { once } from 'node:events';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { execaSync } from 'execa';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { freeClientPort } from '../../support/machine/ports.ts';
import { type Installation, install, Run } from '../supervisor-harness.ts';

let installation: Installation;
let folder: string;

beforeAll(async () => {
  installation = await install();
});
afterAll(() => installation.remove());
beforeEach(() => {
  folder = mkdtempSync(join(installation.folder, '100% odd #1 ;'));
});

function write(name: string, text: string): void {
  writeFileSync(join(folder, name), text);
}

async function run(...args: readonly string[]) {
  return runWith({}, ...args);
}

async function runWith(env: Readonly<Record<string, string>>, ...args: readonly string[]) {
  const one = new Run(installation, { cwd: folder, args, env });
  const { code } = await one.ended;
  return { code, stdout: one.stdout.toString(), stderr: one.stderr };
}

function has(program: string): boolean {
  return execaSync('sh', ['-c', `command -v ${program}`], { reject: false }).exitCode === 0;
}

/** Leaves the last newline of the output. */
const exact = { stripFinalNewline: false } as const;

const procfile = [
  `a: printf '%s|' "$Q" "$S" "$H" "$T" "$PORT" "$PS" '$X' "it's" 'q"q' \\$HOME \`echo bt\` 100% %h %% a\\\\b ; echo "#no" # x ; y`,
  `b: PORT=$PORT; sleep 0; echo 'two ;three #four' && echo "\${PORT}"`,
].join('\n');
const env = ['Q=\'a "b" $X %h \\n `x` ; y # z\'', 'S="it\'s"', "H='#first ;'", "T='trailing\"'", 'U=ünï', ''].join(
  '\n',
);
const output = {
  a: `a "b" $X %h \\n \`x\` ; y # z|it's|#first ;|trailing"|5000|a.1|$X|it's|q"q|$HOME|bt|100%|%h|%%|a\\b|#no\n`,
  b: 'two ;three #four\n5100\n',
};

/** Reads the file in the same way as supervisord, and runs the program. */
const pythonSupervisord = `
import configparser, shlex, subprocess, sys
ini = configparser.RawConfigParser(inline_comment_prefixes=(';', '#'), strict=False)
ini.read(sys.argv[1])
at = ini['program:app-' + sys.argv[2] + '-1']
lexer = shlex.shlex(at['environment'] % {})
lexer.wordchars += '/.+-():'
tokens = list(lexer)
expand = lambda text: text % {'program_name': 'x'}
env = {tokens[i]: tokens[i + 2].strip('\\'"') for i in range(0, len(tokens), 4)}
sys.stdout.write(subprocess.run(shlex.split(at['command'] % {}), env=env, cwd=expand(at['directory']), text=True, stdout=-1).stdout)
assert expand(expand(at['stdout_logfile'])) == sys.argv[3] + '/' + sys.argv[2] + '-1.log', at['stdout_logfile']
`;
const pythonLaunchd = `
import plistlib, subprocess, sys
at = plistlib.load(open(sys.argv[1] + '/app-' + sys.argv[2] + '-1.plist', 'rb'))
env = at['EnvironmentVariables']
sys.stdout.write(subprocess.run(at['ProgramArguments'], env=env, cwd=at['WorkingDirectory'], text=True, stdout=-1).stdout)
`;

describe('clusterctl export', () => {
  it('writes upstart jobs that run the commands of the Procfile', async () => {
    write('Procfile', procfile);
    write('.env', env);
    const { code, stdout } = await run('export', 'upstart', 'out');
    expect(code).toBe(0);
    const names = ['app', 'app-a', 'app-a-1', 'app-b', 'app-b-1'];
    expect(stdout).toBe(names.map((name) => `writing ${join(folder, 'out', name)}.conf\n`).join(''));
    for (const name of ['a', 'b'] as const) expect(runUpstart(`app-${name}-1`)).toBe(output[name]);
  });

  it('gives an agent of launchd a PATH with /usr/local/bin, logs that the agent can write, and no other user', async () => {
    write('Procfile', 'web: sleep 1\n');
    expect(await run('export', 'launchd', 'Library/LaunchAgents')).toMatchObject({ code: 0, stderr: '' });
    const text = readFileSync(join(folder, 'Library/LaunchAgents/app-web-1.plist'), 'utf8');
    expect(text).toMatch(/<key>PATH<\/key>\s*<string>[^<]*:\/usr\/local\/bin:/);
    expect(text).toContain('/Library/Logs/app/app-web-1.log<');
    expect(text).not.toContain('UserName');
    expect(existsSync(join(folder, 'Library/Logs/app'))).toBe(true);
  });

  it.skipIf(!has('python3'))('writes what supervisord and launchd read, by the rules of Python', async () => {
    write('Procfile', procfile);
    write('.env', env);
    for (const format of ['supervisord', 'launchd'])
      expect((await run('export', format, format, '--log', folder)).code).toBe(0);
    for (const name of ['a', 'b'] as const) {
      const python = (...args: readonly string[]) => execaSync('python3', ['-c', ...args], exact).stdout;
      expect(python(pythonSupervisord, join(folder, 'supervisord/app.conf'), name, folder)).toBe(output[name]);
      expect(python(pythonLaunchd, join(folder, 'launchd'), name)).toBe(output[name]);
    }
  });

  it.skipIf(!has('systemd-analyze'))('writes units that systemd-analyze has nothing to say about', async () => {
    write('Procfile', `${procfile}\nname with space: etcd\n`);
    write('.env', env);
    expect((await run('export', 'systemd', 'out', '--user', 'root', '--log', 'x y')).code).toBe(0);
    const files = readdirSync(join(folder, 'out')).map((name) => join(folder, 'out', name));
    expect(files.length).toBe(4);
    const verified = execaSync('systemd-analyze', ['verify', ...files], { reject: false });
    // systemd-analyze also reads the units of the machine.
    expect((verified.stderr + verified.stdout).replace(/^(?:\/usr)?\/lib\/systemd\/.*\n?/gm, '')).toBe('');
    expect(verified.exitCode).toBe(0);
  });

  it('gives entries that run etcd a PATH that finds the bundled etcd', async () => {
    write('Procfile', 'web: true\netcd1: sleep 0; etcd --name infra1\n');
    expect((await run('export', 'upstart', 'out')).code).toBe(0);
    expect(runUpstart('app-etcd1-1')).toBe('member --name infra1\n');
    expect(readFileSync(join(folder, 'out/app-web-1.conf'), 'utf8')).not.toContain('PATH');
  });

  it('writes the variables of .env, whatever this shell has set', async () => {
    write('Procfile', 'web: true\n');
    write('.env', 'NODE_ENV=production\nPATH=/nowhere\n');
    expect((await runWith({ NODE_ENV: 'development' }, 'export', 'upstart', 'out')).code).toBe(0);
    const job = readFileSync(join(folder, 'out/app-web-1.conf'), 'utf8');
    expect(job).toContain('env NODE_ENV=production\n');
    expect(job).not.toContain('PATH=');
  });

  it('finds programs that only the PATH of this shell has', async () => {
    write('Procfile', 'web: cd . && my-server\nwork: true\n');
    mkdirSync(join(folder, 'tools'));
    write('tools/my-server', '#!/bin/sh\necho served\n');
    chmodSync(join(folder, 'tools/my-server'), 0o755);
    const path = `${process.env['PATH']}:${join(folder, 'tools')}`;
    expect((await runWith({ PATH: path }, 'export', 'upstart', 'out')).code).toBe(0);
    expect(runUpstart('app-web-1')).toBe('served\n');
    expect(readFileSync(join(folder, 'out/app-work-1.conf'), 'utf8')).not.toContain('PATH');
  });

  it('creates the folder for logs, or says how to', async () => {
    write('Procfile', 'web: true\n');
    expect(await run('export', 'supervisord', 'out', '--log', 'a/logs')).toMatchObject({ code: 0, stderr: '' });
    expect(readdirSync(join(folder, 'a/logs'))).toEqual([]);
    const { code, stderr } = await run('export', 'supervisord', 'out', '--log', 'Procfile/logs');
    expect([code, stderr]).toEqual([
      0,
      expect.stringMatching(/^clusterctl: warning: .* before supervisord .*: mkdir -p /),
    ]);
  });

  it('exports a generated cluster as start would make the cluster', async () => {
    const clientPort = await freeClientPort(3);
    const { code } = await run('export', 'upstart', 'out', '--members', '3', '--client-port', `${clientPort}`);
    expect(code).toBe(0);
    const third = readFileSync(join(folder, 'out/app-etcd-3.conf'), 'utf8');
    expect(third).toContain('env ETCD_NAME=etcd3\n');
    expect(third).toMatch(/^env ETCD_INITIAL_CLUSTER=etcd1=http:\S+,etcd2=http:\S+,etcd3=http:\S+$/m);
    expect(third).toContain(join(folder, '.clusterctl/etcd3'));
    // The second export is made while one of the ports is in use.
    const port = Number(/^env ETCD_LISTEN_CLIENT_URLS=http:\/\/127.0.0.1:(\d+)$/m.exec(third)?.[1]);
    const taken = createServer().listen(port, '127.0.0.1');
    try {
      await once(taken, 'listening');
      expect((await run('export', 'upstart', 'out', '--members', '3')).code).toBe(0);
      expect(readFileSync(join(folder, 'out/app-etcd-3.conf'), 'utf8')).toBe(third);
    } finally {
      taken.close();
    }
  });

  it('tells what runs beside etcds where the etcds are', async () => {
    write('Procfile', 'etcd: etcd --listen-client-urls http://127.0.0.1:7\nweb: node web.js\n');
    expect((await run('export', 'upstart', 'out')).code).toBe(0);
    expect(readFileSync(join(folder, 'out/app-web-1.conf'), 'utf8')).toContain(
      'env CLUSTERCTL_ENDPOINTS=http://127.0.0.1:7\n',
    );
  });

  it('writes where the user is, of what is in the base folder', async () => {
    mkdirSync(join(folder, 'app'));
    write('app/Procfile', 'web: true\n');
    expect((await run('export', 'systemd', 'out', '-d', 'app', '--log', 'logs')).code).toBe(0);
    const unit = readFileSync(join(folder, 'out/app-web.1.service'), 'utf8');
    const escaped = folder.replaceAll('%', '%%');
    expect(unit).toContain(`WorkingDirectory=${join(escaped, 'app')}\n`);
    expect(unit).toContain(`StandardOutput=append:${join(escaped, 'logs')}/app-web.1.log\n`);
  });

  it('has a file for each instance, and removes the files of an earlier export', async () => {
    write('Procfile', 'web: true\nwork: true\n');
    await run('export', 'systemd', 'out', '-a', 'shop', '-m', 'web=2,work=1', '-p', '7000');
    expect(readdirSync(join(folder, 'out')).sort()).toEqual([
      'shop-web.1.service',
      'shop-web.2.service',
      'shop-work.1.service',
      'shop.target',
    ]);
    expect(readFileSync(join(folder, 'out/shop-web.2.service'), 'utf8')).toContain('"PORT=7001"');

    write('out/shop-own.service', '# mine\n');
    const { stdout } = await run('export', 'systemd', 'out', '-a', 'shop', '-m', 'web=1');
    expect(stdout).toContain(`removing ${join(folder, 'out/shop-web.2.service')}\n`);
    expect(readdirSync(join(folder, 'out')).sort()).toEqual(['shop-own.service', 'shop-web.1.service', 'shop.target']);
  });

  it.each([
    ['systemd', 'app-web.1.service'],
    ['upstart', 'app-web-1.conf'],
    ['launchd', 'app-web-1.plist'],
    ['kubernetes', 'app-web.yaml'],
    ['compose', 'app-web.env'],
  ])("for %s, removes its own files and keeps the user's copies, and files without a digest", async (format, file) => {
    write('.env', 'SECRET=1\n');
    const flags = ['kubernetes', 'compose'].includes(format) ? ['--image', 'shop'] : [];
    for (const isOld of [false, true]) {
      const out = join(folder, `out-${isOld}`);
      write('Procfile', 'web: true\ndb: true\n');
      expect((await run('export', format, out, ...flags)).code).toBe(0);
      for (const name of isOld ? readdirSync(out) : [])
        writeFileSync(
          join(out, name),
          readFileSync(join(out, name), 'utf8').replace(/ File \w{8}\. Checksum \w{8}\./, ''),
        );
      const copies = [`${file}.bak`, file.replace('web', 'tls')];
      for (const copy of copies) writeFileSync(join(out, copy), readFileSync(join(out, file)));

      write('Procfile', 'db: true\n');
      const { code, stderr } = await run('export', format, out, ...flags, `--overwrite-edits=${isOld}`);
      expect(code, stderr).toBe(0);
      expect(
        readdirSync(out)
          .filter((name) => /web|tls/.test(name))
          .sort(),
      ).toEqual(isOld ? expect.arrayContaining([file, ...copies]) : copies.sort());
      expect(stderr.includes('may be your copy')).toBe(isOld);
      expect(stderr).not.toMatch(/kubectl delete.*(?:bak|tls)/);
    }
  });

  it('says that Compose projects with one name share their volumes, unless --app names the project', async () => {
    expect((await run('export', 'compose', 'a', '--members', '1')).stderr).toMatch(/hint: .*volumes.*--app/);
    expect((await run('export', 'compose', 'b', '--members', '1', '--app', 'app')).stderr).toBe('');
  });

  it('says what to do about a folder that cannot be written to', async () => {
    write('Procfile', 'web: true\n');
    const { code, stderr } = await run('export', 'systemd', 'Procfile/out');
    expect([code, stderr]).toEqual([1, expect.stringContaining('Procfile: file exists)')]);
  });

  it('reads no more than the start of large files in the folder', async () => {
    write('Procfile', 'web: true\n');
    mkdirSync(join(folder, 'out'));
    write('out/app-dump.sql', '');
    truncateSync(join(folder, 'out/app-dump.sql'), 3 * 1024 ** 3);
    expect(await run('export', 'systemd', 'out')).toMatchObject({ code: 0, stderr: '' });
  });

  it('shows values of a private .env to nobody else', async () => {
    write('Procfile', 'web: true\n');
    write('.env', 'PASSWORD=secret\n');
    const modeAfter = async (mode: number) => {
      chmodSync(join(folder, '.env'), mode);
      expect((await run('export', 'systemd', 'out')).code).toBe(0);
      return statSync(join(folder, 'out/app-web.1.service')).mode & 0o777;
    };
    expect(await modeAfter(0o644)).toBe(0o644 & ~process.umask());
    expect(await modeAfter(0o600)).toBe(0o600);
  });

  it('shows the values of a named pipe to nobody else', async () => {
    write('Procfile', 'web: true\n');
    execaSync('mkfifo', ['-m', '644', join(folder, '.env')]);
    const writing = writeFile(join(folder, '.env'), 'PASSWORD=secret\n');
    expect((await run('export', 'systemd', 'out')).code).toBe(0);
    await writing;
    expect(statSync(join(folder, 'out/app-web.1.service')).mode & 0o777).toBe(0o600);
  });

  it('replaces no file of anybody else, and then writes nothing at all, unless forced', async () => {
    write('Procfile', 'web: true\n');
    mkdirSync(join(folder, 'out'));
    write('out/app.target', '# mine\n');
    const refused = await run('export', 'systemd', 'out');
    expect(refused.code).toBe(1);
    expect(refused.stderr).toBe(
      `clusterctl: ${join(folder, 'out/app.target')} was not written by this export: ` +
        'remove it, choose another --app, or give --force\n',
    );
    expect(readdirSync(join(folder, 'out'))).toEqual(['app.target']);
    expect((await run('export', 'systemd', 'out', '--force')).code).toBe(0);
    rmSync(join(folder, 'out'), { recursive: true });
  });

  it.each([
    [
      [],
      'export needs a format (systemd, upstart, supervisord, launchd, compose, kubernetes) and a folder to write to',
    ],
    [['sistemd', 'out'], 'unknown format sistemd: did you mean systemd?'],
    [
      ['runit', 'out'],
      'unknown format runit: expected one of systemd, upstart, supervisord, launchd, compose, kubernetes',
    ],
    [['systemd'], 'export systemd needs a folder to write to, as in clusterctl export systemd deploy'],
    [['systemd', 'o', '-a', 'a/b'], '--app "a/b": expected letters and digits, with single . _ - between them'],
    [['systemd', 'o', '-u', 'a b'], '--user "a b" is not a valid user name: expected a name such as www-data'],
  ])('%j: %s', async (args, message) => {
    write('Procfile', 'web: true\n');
    const { code, stderr } = await run('export', ...args);
    expect(stderr).toBe(`clusterctl: ${message}\n`);
    expect(code).toBe(2);
  });
});

/** Runs a job as upstart does if the line has quotes: upstart passes the line to a shell. */
function runUpstart(job: string): string {
  const text = readFileSync(join(folder, 'out', `${job}.conf`), 'utf8');
  const all = (stanza: string) =>
    [...text.matchAll(new RegExp(`^${stanza} (.*)$`, 'gm'))].map((match) => match[1] ?? '');
  const variables = all('env').map((line) => [line.slice(0, line.indexOf('=')), line.slice(line.indexOf('=') + 1)]);
  const options = { ...exact, cwd: folder, env: Object.fromEntries(variables), extendEnv: false };
  return execaSync('/bin/sh', ['-e', '-c', `exec ${all('exec')[0]}`], options).stdout;
}

it.each(['compose', 'kubernetes'])('export %s keeps the values of all env files from other users', async (engine) => {
  write('Procfile', 'web: ./web\n');
  write('.env', 'FIRST=hidden\nLONGER=hidden\n');
  write('web.env', 'SECOND=hidden\n');
  write('clusterctl.yaml', 'processes: { web: { envFile: web.env, env: { LONGER: $LONGER-more, OPEN: shown } } }\n');
  expect(await run('export', engine, 'out', '--image=shop:1', '--app=app')).toMatchObject({ code: 0, stderr: '' });
  const files = readdirSync(join(folder, 'out')).map((name) => join(folder, 'out', name));
  const modesWith = (name: string) =>
    files.filter((file) => readFileSync(file, 'utf8').includes(name)).map((file) => statSync(file).mode & 0o777);
  expect(['FIRST', 'SECOND', 'LONGER', 'OPEN'].map(modesWith)).toEqual([[0o600], [0o600], [0o600], [0o644]]);
});
