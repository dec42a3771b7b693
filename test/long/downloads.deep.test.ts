/** Writes the downloads with `npm run dist`, installs each into a Debian of its own, and uses it there. */
import { copyFileSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { Client } from '@modelcontextprotocol/client';
import { StdioClientTransport } from '@modelcontextprotocol/client/stdio';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { shellWord } from '../../src/base/shell/shell-word.ts';
import { apart, debianBase, inRoot } from '../support/containers/debian-root.ts';
import { canMakeHosts } from '../support/machine/hosts.ts';
import { programOnPath, realProgram } from '../support/real-etcd/real-etcd.ts';

const needed = ['debootstrap', 'buildah', 'rpm', 'go', 'cc', 'zip'];
const canRun = canMakeHosts && needed.every((name) => programOnPath(name) !== null);
const patience = { timeout: 60_000, interval: 200 };

/** Passes only if the leader was killed, another took over, and no acknowledged write was lost. */
const killsLeader = `
  cd "$(mktemp -d)"
  cat > kill.yaml <<END
load: { puts: 20/s, gets: 20/s }
steps:
  - { etcdctl: put greeting hello }
  - { fault: kill leader }
  - { wait: new-leader, within: 60s }
  - { fault: heal --all }
  - { wait: caught-up, within: 60s }
expect: { lostWrites: 0, linearizable: true }
END
  if command -v node; then exit 1; fi
  clusterctl chaos run kill.yaml`;
const killed = /passed +fault kill leader.* is killed \(SIGKILL\)[\s\S]*passed +lost writes/;

let folder = '';
let base = '';

/** Resolves to all that the command has printed. Rejects if it fails. */
async function output([program = '', ...words]: readonly string[], cwd = folder): Promise<string> {
  const env = { CONTAINERS_STORAGE_CONF: join(folder, 'storage.conf') };
  return (await execa(program, words, { cwd, env, all: true, stdin: 'ignore', timeout: 900_000 })).all;
}

/** Returns the path of the download whose name has this end. */
function download(end: string): string {
  return join(folder, 'out', readdirSync(join(folder, 'out')).find((name) => name.endsWith(end)) ?? end);
}

/** Resolves to a minimal system with the one library that the executable needs beyond that. */
async function newRoot(name: string): Promise<string> {
  await output(['cp', '-a', base, name]);
  await output(['chroot', name, 'sh', '-ec', 'apt-get update && apt-get install -y libatomic1']);
  return join(folder, name);
}

describe.skipIf(!canRun)(`the downloads (they need root, ${needed.join(', ')})`, () => {
  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'clusterctl-downloads-'));
    base = await debianBase();
    // buildah keeps its images here, and so leaves those of this machine alone.
    const storage = `[storage]\ndriver = "vfs"\ngraphroot = "${folder}/images"\nrunroot = "${folder}/run"\n`;
    writeFileSync(join(folder, 'storage.conf'), storage);
    await output(['buildah', 'from', '--name', 'base', 'scratch']);
    await output(['buildah', 'add', 'base', base, '/']);
    await output(['buildah', 'commit', '--rm', 'base', 'localhost/base']);
    const flags = ['--quick', '--out', join(folder, 'out'), '--base', 'localhost/base'];
    await output(['npm', 'run', 'dist', '--', ...flags], import.meta.dirname);
  }, 1_800_000);
  afterAll(() => output(['rm', '-rf', '--one-file-system', folder]), 600_000);

  it('have checksums', async () => {
    const lines = (await output(['sha256sum', '-c', 'SHA256SUMS'], join(folder, 'out'))).split('\n');
    expect(lines.map((line) => /\.(\w+): OK$/.exec(line)?.[1]).sort()).toEqual(['deb', 'gz', 'rpm', 'tar', 'whl']);
  });

  it('declare in the deb package what a minimal system lacks', async () => {
    await output(['cp', '-a', base, 'minimal']);
    copyFileSync(download('.deb'), join(folder, 'minimal', 'tmp', 'package.deb'));
    const script =
      'apt-get update && apt-get install -y /tmp/package.deb && mount -t proc proc /proc && clusterctl --version';
    expect(await output(['unshare', '--mount', 'chroot', 'minimal', 'sh', '-ec', script])).toMatch(/^clusterctl \d/m);
  });

  describe('the archive', () => {
    let root = '';
    const home = '/opt/my tools';
    const words = (script: string) => inRoot(root, 'nobody', `cd "$(mktemp -d)"\n${script}`);
    const use = (script: string) => output(words(script));

    beforeAll(async () => {
      root = await newRoot('archive');
      mkdirSync(join(root, home));
      await output(['tar', '-xf', download('.tar.gz'), '--strip-components=1', '-C', join(root, home)]);
      // Node would read this file when it loads a script below it.
      writeFileSync(join(root, 'opt', 'package.json'), '{ broken');
      await output(inRoot(root, 'root', `ln -s ${shellWord(home)}/{clusterctl,etcd,etcdctl,etcdutl} /usr/local/bin`));
    }, 300_000);

    it('runs a cluster with a killed leader', async () => {
      expect(await use(killsLeader)).toMatch(killed);
    });

    it('has the licences of Node and of the bundled packages', () => {
      const text = readFileSync(join(root, home, 'THIRD-PARTY-LICENSES.txt'), 'utf8');
      for (const part of ['Copyright Node.js contributors', 'OpenSSL', '\nink ', '\nyaml ', '\n@lydell/node-pty\n'])
        expect(text).toContain(part);
      expect(readFileSync(join(root, home, 'LICENSE'), 'utf8')).toContain('Apache License');
    });

    it('starts from the compiled code within it, so it writes none', async () => {
      const printed = await use(`
        export XDG_CACHE_HOME=$PWD/cache
        clusterctl --version; etcd --version; etcdctl version; etcdutl version
        test ! -e cache`);
      expect(printed).toMatch(/^clusterctl .*\netcd Version: [\s\S]*\netcdctl version: [\s\S]*\netcdutl version: /);
    });

    it('runs in the background, with the threads of a member, whatever NODE_OPTIONS says', async () => {
      const printed = await use(`
        export NODE_OPTIONS='--require /missing.js'
        clusterctl start --members 1 --tls --detach
        clusterctl etcdctl put greeting hello
        clusterctl etcdctl user add alice:secret
        clusterctl etcdctl snapshot save saved.db
        clusterctl stop
        etcdutl snapshot restore saved.db --data-dir restored
        clusterctl export compose deploy --members 3 --snapshot saved.db
        etcd --data-dir restored 2> etcd.log &
        etcdctl --dial-timeout=60s --command-timeout=60s get greeting`);
      expect(printed).toMatch(/User alice created[\s\S]*greeting\nhello$/);
    });

    it('limits the heap of a member, whatever NODE_OPTIONS says', async () => {
      const printed = await use(`
        export NODE_OPTIONS=--max-semi-space-size=64
        etcd 2> etcd.log &
        etcdctl --dial-timeout=60s --command-timeout=60s put a b
        etcdctl check datascale --load s > /dev/null
        exec 3<> /dev/tcp/127.0.0.1/2379
        printf 'GET /metrics HTTP/1.0\\r\\n\\r\\n' >&3
        grep ^go_gc_duration_seconds_count <&3`);
      // This load takes about 42 collections with the limit, and 19 if the young generation may grow.
      expect(Number(/_count (\d+)/.exec(printed)?.[1])).toBeGreaterThan(30);
    });

    it('prints a guide', async () => {
      expect(await use('clusterctl help run-a-procfile')).toMatch(/^# Run a Procfile\n/);
    });

    it('copies the examples', async () => {
      const printed = await use('clusterctl chaos init; clusterctl chaos init --from two-holders; ls . two-holders');
      expect(printed).toMatch(/chaos\.schema\.json\nleader-loss\.yaml\n[\s\S]*\nbuggy\.mjs\n/);
    });

    it('cuts links with the tap, without a compiler', async () => {
      const printed = await use(`
        if command -v cc; then exit 1; fi
        echo 'while sleep 0.2; do etcdctl --endpoints=$CLUSTERCTL_ENDPOINTS put a b && touch called; done' > app.sh
        cat > cut.yaml <<END
cluster: { members: 1 }
run: sh app.sh
steps:
  - { run: 'until [ -e called ]; do sleep 0.1; done', within: 60s }
  - { fault: partition --isolate app }
END
        CLUSTERCTL_TAP=on clusterctl chaos run cut.yaml`);
      expect(printed).toMatch(/the tap sends TCP connections[\s\S]*passed +fault partition/);
    });

    it('has the files that Ruby, Node and Python load in a test', async () => {
      const printed = await use(`
        echo 'os.environ.setdefault("DJANGO_SETTINGS_MODULE", "shop.settings")' > manage.py
        echo 'web: ls $(echo "$PYTHONPATH" | tr : " ") > files' > Procfile
        echo 'processes: { web: { ready: finished } }' > clusterctl.yaml
        CLUSTERCTL_TAP=off clusterctl test -- cat files`);
      for (const file of ['clusterctl-guard.cjs', 'clusterctl_guard.rb', 'clusterctl_django.py', 'sitecustomize.py'])
        expect(printed).toContain(file);
    });

    it('gives a process a terminal, and leaves no file for it', async () => {
      const printed = await use(`
        mkdir tmp
        echo 'shell: tty' > Procfile
        echo 'processes: { shell: { tty: true } }' > clusterctl.yaml
        TMPDIR=$PWD/tmp clusterctl start
        ls tmp`);
      expect(printed).toContain('/dev/pts/');
      expect(printed).not.toContain('clusterctl-native');
    });

    it('shows the dashboard', async () => {
      const [program = '', ...rest] = words(
        `TERM=xterm-256color LANG=C.UTF-8 script -qec 'stty cols 120 rows 40; clusterctl start --members 3' /dev/null`,
      );
      const terminal = execa(program, rest, { reject: false, killSignal: 'SIGKILL' });
      onTestFinished(() => void terminal.kill());
      let shown = '';
      terminal.stdout.setEncoding('utf8').on('data', (chunk: string) => (shown += chunk));
      await expect.poll(() => stripVTControlCharacters(shown), patience).toMatch(/━━ Members[\s\S]*follower/);
      // The output stays open for as long as the terminal is left.
      terminal.kill();
      await terminal;
    });

    it('serves agents', async () => {
      const [command = '', ...args] = words('clusterctl start --members 1 --detach >&2; clusterctl mcp');
      const client = new Client({ name: 'test', version: '1' });
      await client.connect(new StdioClientTransport({ command, args, stderr: 'ignore' }));
      onTestFinished(() => client.close());
      const { content } = await client.callTool({ name: 'status', arguments: { cluster: true } });
      expect(content).toEqual([{ type: 'text', text: expect.stringMatching(/^etcd1 +leader /m) }]);
    });

    it('exports services whose PATH leads to the bundled etcd', async () => {
      const printed = await use('clusterctl export systemd units --members 1; cat units/*.service');
      expect(printed).toContain(`PATH=${home}/path-first:`);
    });

    it('knows its own etcd when that is chosen by its path', async () => {
      // Only a member that is known to be bundled has the admin socket that this fault needs.
      const printed = await use(
        `clusterctl test --members 1 --etcd /usr/local/bin -- clusterctl fault disk etcd1 --slow 10ms`,
      );
      expect(printed).toContain('f1: ');
    });

    it('works when only the executable is copied, but says why it cannot export then', async () => {
      const printed = await use(`
        cp ${shellWord(home)}/clusterctl .
        PATH=$PWD:/usr/bin
        clusterctl export systemd units --members 1 || echo "exit code $?"
        ${killsLeader}`);
      expect(printed).toMatch(/was copied without its links.*\nexit code [12]\n/);
      expect(printed).toMatch(killed);
    });

    const real = realProgram('etcd');
    it.skipIf(real === null)('cuts the links between real members (needs REAL_ETCD_DIR)', async () => {
      copyFileSync(real ?? '', join(root, 'opt', 'etcd'));
      const printed = await use(`
        echo 'steps: [{ fault: partition --isolate leader }, { wait: new-leader, within: 60s }]' > cut.yaml
        clusterctl chaos run cut.yaml --etcd /opt/etcd`);
      expect(printed).toMatch(/passed +fault partition[\s\S]*passed +wait new-leader/);
    });
  });

  describe.each([
    {
      kind: 'deb',
      licence: 'usr/share/doc/clusterctl/copyright',
      // dpkg checks that the system has what the package depends on.
      install: (root: string) => inRoot(root, 'root', 'dpkg --install /tmp/package'),
      remove: (root: string) => inRoot(root, 'root', 'dpkg --purge clusterctl'),
    },
    {
      kind: 'rpm',
      licence: 'usr/share/licenses/clusterctl/COPYING',
      // rpm does not know the libraries of a Debian.
      install: (root: string) => ['rpm', '--root', root, '--install', '--nodeps', join(root, 'tmp', 'package')],
      remove: (root: string) => ['rpm', '--root', root, '--erase', 'clusterctl'],
    },
  ])('the $kind package', ({ kind, licence, install, remove }) => {
    it("runs a cluster with a killed leader, leaves the system's etcd alone, and can be removed", async () => {
      const root = await newRoot(kind);
      const ofSystem = ['etcd', 'etcdctl', 'etcdutl'];
      for (const name of ofSystem)
        writeFileSync(join(root, 'usr/bin', name), '#!/bin/sh\necho system', { mode: 0o755 });
      copyFileSync(download(`.${kind}`), join(root, 'tmp', 'package'));
      await output(install(root));
      expect(await output(inRoot(root, 'nobody', ofSystem.join('; ')))).toBe('system\nsystem\nsystem');
      expect(await output(inRoot(root, 'nobody', killsLeader))).toMatch(killed);
      expect(readFileSync(join(root, licence), 'utf8')).toMatch(/Apache License[\s\S]*Copyright Node\.js contributors/);
      await output(remove(root));
      expect(await output(['find', 'usr', '-name', 'clusterctl'], root)).toBe('');
    });
  });

  describe('the image', () => {
    const run = ['buildah', 'run', '--isolation', 'chroot'];

    beforeAll(() => output(['buildah', 'from', '--name', 'box', `oci-archive:${download('.oci.tar')}`]), 300_000);

    it('runs a cluster with a killed leader, in its shell, and not as root', async () => {
      const printed = await output(apart(...run, 'box', '--', 'sh', '-ec', `id -u; ${killsLeader}`));
      expect(printed).toMatch(/^1000\n/);
      expect(printed).toMatch(killed);
    });

    it.each(['in the container', 'mounted'])("runs the command of etcd's releases, with the data %s", async (where) => {
      const member = [
        '/usr/local/bin/etcd --name s1 --data-dir /etcd-data',
        '--listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://0.0.0.0:2379',
        '--listen-peer-urls http://0.0.0.0:2380 --initial-advertise-peer-urls http://0.0.0.0:2380',
        '--initial-cluster s1=http://0.0.0.0:2380 --initial-cluster-token tkn --initial-cluster-state new',
        '--log-level info --logger zap --log-outputs stderr',
      ].join(' ');
      const mount = where === 'mounted' ? `--volume ${folder}/data:/etcd-data` : '';
      const etcdctl = `${run.join(' ')} box -- /usr/local/bin/etcdctl --dial-timeout=60s --command-timeout=60s`;
      const script = `
        install -d -o 1000 data
        ${run.join(' ')} ${mount} box -- ${member} 2> etcd.log &
        ${etcdctl} put foo bar && ${etcdctl} get foo || cat etcd.log`;
      expect(await output(apart('sh', '-ec', script))).toBe('OK\nfoo\nbar');
      expect(existsSync(join(folder, 'data', 'member', 'wal'))).toBe(where === 'mounted');
    });

    it('starts etcd by default, which as process 1 stops in order at SIGTERM', async () => {
      const format = '{{.OCIv1.Config.Entrypoint}} {{.OCIv1.Config.Cmd}} {{.OCIv1.Config.WorkingDir}}';
      expect(await output(['buildah', 'inspect', '--format', format, 'box'])).toBe(
        '[] [/usr/local/bin/etcd] /var/lib/etcd',
      );
      // Chroot isolation has no process 1 of its own. `docker run --user 4321` gives this user, who has no name.
      const root = await output(['buildah', 'mount', 'box']);
      const [program = '', ...words] = inRoot(root, '4321:0', 'cd /var/lib/etcd; exec /usr/local/bin/etcd');
      const member = execa(program, words, { reject: false, killSignal: 'SIGKILL' });
      onTestFinished(() => void member.kill());
      let log = '';
      member.stderr.setEncoding('utf8').on('data', (chunk: string) => (log += chunk));
      await expect.poll(() => log, patience).toContain('ready to serve client requests');
      process.kill(Number(readFileSync(`/proc/${member.pid}/task/${member.pid}/children`, 'utf8')), 'SIGTERM');
      expect(await member).toMatchObject({ exitCode: 0, stderr: expect.stringContaining('closed etcd server') });
    });
  });
});
