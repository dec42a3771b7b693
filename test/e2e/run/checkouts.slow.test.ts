/** A run belongs to its checkout. mishaps.slow.test.ts crosses mishaps with commands; this file has the single cases. */
import { execa } from 'execa';
import { it } from 'vitest';
import { needsGit } from '../../support/machine/git.ts';
import { freePorts } from '../../support/machine/ports.ts';
import { until } from '../../support/until.ts';
import { commitAll, machine } from './checkouts.ts';

const idle = 'web: echo up; exec sleep 1000';
const start = 'clusterctl start --detach --base-port auto';

it.concurrent('reset, stop and logs in one checkout do not reach another checkout that links the same Procfile', async (test) => {
  const { attempt, succeed } = machine(test, { 'shared/Procfile': idle, 'one/.git': '', 'two/.git': '' });
  await succeed('.', 'ln -s ../shared/Procfile one && ln -s ../shared/Procfile two');
  await succeed('one', `${start} -f Procfile --members 1 && clusterctl etcdctl put kept yes`);

  for (const command of ['reset', 'stop'])
    test
      .expect(await attempt('two', `clusterctl ${command}`))
      .toMatch(/^clusterctl: no supervisor runs \S+\/two\/Procfile.*-f \S+\/one\/Procfile +\(process \d+\)\nexit 1$/s);
  test.expect(await attempt('two', 'clusterctl logs')).toMatch(/no log history here.*exit 1$/s);
  test.expect(await succeed('one', 'clusterctl etcdctl get kept')).toBe('kept\nyes');
});

it.concurrent('git does not offer the state folder, and the advice after the loss of the folder keeps the data', async (test) => {
  needsGit(test);
  const { succeed, attempt, has } = machine(test, { 'shop/README': '' });
  await succeed('shop', `${commitAll} && clusterctl start --detach --members 1 --tls`);
  await succeed('shop', 'clusterctl etcdctl put kept yes');
  test.expect(await succeed('shop', 'git status --short --untracked-files=all')).toBe('');

  await succeed('shop', 'git clean -fdxq');
  await until(async () => (await succeed('shop', 'cat "$TMPDIR"/clusterctl-*/*.said')).includes('has disappeared'), {
    everyMs: 100,
  });
  await until(() => has('shop/.clusterctl/certificates/ca.crt'), { everyMs: 100 });
  test.expect(await succeed('shop', 'git status --short --untracked-files=all')).toBe('');
  test.expect(await succeed('shop', 'clusterctl logs')).toMatch(/its data folder \S+ has disappeared/);
  test.expect(await attempt('shop', 'clusterctl restart')).toMatch(/etcd1 is not restarted.*exit 1$/s);
  await succeed('shop', 'echo NEW=1 > .env');
  test.expect(await attempt('shop', 'clusterctl reload')).toMatch(/etcd1 is not restarted.*exit 1$/s);

  await succeed('shop', 'clusterctl etcdctl snapshot save ../kept.db && clusterctl stop');
  await succeed('shop', 'clusterctl start --detach --members 1 --tls --fresh --snapshot ../kept.db');
  test.expect(await succeed('shop', 'clusterctl etcdctl get kept')).toBe('kept\nyes');
});

it.concurrent('a process keeps the endpoints of the running members if git has deleted the settings too', async (test) => {
  const { succeed, attempt } = machine(test, {
    'shop/Procfile': 'etcd: etcd\nweb: echo "$CLUSTERCTL_ENDPOINTS" >> ../seen; exec sleep 1000',
    'shop/clusterctl.yaml': 'processes: { etcd: { replicas: 2 } }',
  });
  await succeed('shop', `${start} && rm -r .clusterctl clusterctl.yaml`);
  test
    .expect(await attempt('shop', 'clusterctl restart web'))
    .toMatch(/keeping the old settings: the configured members of etcd differ.*exit 1$/s);
  test.expect(await succeed('.', 'uniq -c seen')).toMatch(/^ *2 http[^\n]+$/);
  test.expect(await attempt('shop', 'clusterctl reload')).toMatch(/^clusterctl: etcd1 is not restarted.*exit 1$/s);
});

it.concurrent('a request whose code is missing fails, and works once the installation is back', async (test) => {
  const { succeed, attempt, install, status } = machine(test, { 'shop/Procfile': idle, 'shop/a.js': '' });
  install();
  await succeed('shop', `../installed/bin/${start}`);
  const { pid } = await status('shop');
  const missing = (file: string) => new RegExp(`cannot load \\S+/${file}.*installation.*exit 1$`, 's');

  await succeed('.', 'mv installed away');
  test.expect(await attempt('shop', 'clusterctl restart --tty web')).toMatch(missing('terminal-screen.js'));
  await succeed('shop', `echo 'processes: { web: { watch: [a.js] } }' > clusterctl.yaml`);
  test.expect(await attempt('shop', 'clusterctl reload')).toMatch(missing('config.js'));

  // An installer creates each file before it writes the text.
  await succeed('.', 'cp -R away installed && cd installed && rm node_modules/@lydell && : > dist/file-watch.js');
  await succeed('shop', `echo 'wörker: exec sleep 1000' >> Procfile; : > ../installed/dist/string-width.js`);
  await succeed('shop', 'clusterctl reload');
  test.expect(await attempt('shop', 'clusterctl restart --tty web')).toMatch(/node-pty.*exit 1$/s);
  const logged = (text: RegExp) =>
    until(async () => text.test(await succeed('shop', 'clusterctl logs web')), { what: `${text}`, everyMs: 100 });
  await logged(/cannot load \S+file-watch\.js/);

  await succeed('.', 'rm -r installed && mv away installed');
  await succeed('shop', 'clusterctl restart --tty web');
  await logged(/watching 1 file/);
  test.expect((await status('shop')).pid).toBe(pid);
});

it.concurrent('a deleted working folder is named, and does not end the run', async (test) => {
  const { succeed, attempt, root } = machine(test, { 'shop/Procfile': idle, 'other/Procfile': idle });
  const inDeleted = (line: string) => attempt('.', `mkdir gone && cd gone && rmdir ../gone && ${line}`);
  // The launcher's shell may complain first.
  test
    .expect(await inDeleted('clusterctl -d "$ROOT/shop" check'))
    .toMatch(/^valid procfile detected \(web\)\nexit 0$/m);
  test.expect(await inDeleted('clusterctl version')).toMatch(/exit 0$/);
  for (const command of ['check', 'stop', 'etcdctl get a'])
    test.expect(await inDeleted(`clusterctl ${command}`)).toMatch(/the working folder has been deleted.*exit 1$/s);
  test.expect(await inDeleted(`${start} -d "$ROOT/shop"`)).toMatch(/1 process is ready.*exit 0$/s);

  await succeed('.', 'rm -r shop');
  for (const command of ['restart web', 'reload', 'scale web=2', 'fault restart web'])
    test
      .expect(await attempt('other', `clusterctl -f ../shop/Procfile ${command}`))
      .toMatch(new RegExp(`the folder of the run, ${root}/shop, has been deleted.*exit 1$`, 's'));
  test.expect(await attempt('other', 'clusterctl -f ../shop/Procfile stop; ls ..')).toMatch(/^home\nother\ntmp\n/);
});

it.concurrent('start --detach says why it has failed on a full disk', async (test) => {
  const { exitCode } = await execa('unshare', ['-rm', 'mount', '-t', 'tmpfs', 'none', '/tmp'], { reject: false });
  test.skip(exitCode !== 0, 'needs a mount namespace');
  const script = `mount -t tmpfs -o size=1m none disk && mkdir disk/tmp disk/shop && cd disk/shop || exit 2
    cat /dev/zero > ../filler 2>/dev/null
    TMPDIR=$ROOT/disk/tmp clusterctl start --members 1 --detach`;
  const { attempt } = machine(test, { 'disk/.keep': '', 'full.sh': script });
  test.expect(await attempt('.', 'unshare -rm bash full.sh')).toMatch(/cannot save the cluster.*no space.*exit 1$/s);
});

it.concurrent('commands find their runs after two checkouts swap names, and after a Procfile becomes a link', async (test) => {
  const { succeed, attempt, status } = machine(test, { 'one/Procfile': idle, 'two/Procfile': idle });
  const pidIn = async (folder: string) => {
    await until(async () => (await attempt(folder, 'clusterctl status')).endsWith('exit 0'), { everyMs: 100 });
    return (await status(folder)).pid;
  };
  await succeed('.', `(cd one && ${start}) && cd two && ${start}`);
  const [one, two] = [await pidIn('one'), await pidIn('two')];

  await succeed('.', 'mv one spare && mv two one && mv spare two');
  test.expect([await pidIn('one'), await pidIn('two')]).toEqual([two, one]);
  await succeed('one', 'mv Procfile Procfile.dev && ln -s Procfile.dev Procfile');
  test.expect(await pidIn('one')).toBe(two);
});

it.concurrent('a test of next dev is refused beside start, but not in a second checkout', async (test) => {
  const files = { Procfile: 'web: sh ./next dev', next: 'exec sleep 1000' };
  const inFolder = (folder: string) => Object.entries(files).map(([name, text]) => [`${folder}/${name}`, text]);
  const { succeed, attempt } = machine(test, Object.fromEntries([...inFolder('one'), ...inFolder('two')]));
  await succeed('one', start);
  test.expect(await attempt('one', 'clusterctl test -- true')).toMatch(/both would write \.next.*exit 1$/s);
  await succeed('two', 'clusterctl test -- true');
});

it.concurrent("a test names the line with the port of start, unless that is only a variable's default", async (test) => {
  const [port] = await freePorts(1);
  const server = "require('net').createServer().listen(process.argv[2])";
  const files = { 'shop/server.cjs': server, 'shop/clusterctl.yaml': 'processes: { web: { ready: port } }' };
  const { succeed, attempt } = machine(test, { ...files, 'shop/Procfile': `web: node server.cjs \${PORT:-${port}}` });
  await succeed('shop', `clusterctl start --detach --base-port ${port} && clusterctl wait`);
  await succeed('shop', 'clusterctl test -- true');
  await succeed('shop', `echo 'web: node server.cjs ${port}' > Procfile; rm clusterctl.yaml`);
  test.expect(await attempt('shop', 'clusterctl test -- true')).toMatch(/Procfile:1: web has port \d+.*exit 1$/s);
});
