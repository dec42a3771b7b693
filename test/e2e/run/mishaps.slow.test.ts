/**
 * Crosses what can happen to a running project with the commands that follow. No command waits for the run to notice.
 * Each row has one run and one test, and a second checkout that links the same Procfile runs beside all rows.
 */
import { it } from 'vitest';
import { needsGit } from '../../support/machine/git.ts';
import { commitAll, machine } from './checkouts.ts';

/** Like `pg_ctl stop`, the stop command of `db` ends whichever copy has written its file first. */
const project = {
  'shared/Procfile': [
    'db: [ -e db.pid ] || echo $$ > db.pid; exec sleep 1000',
    'web: echo "$CLUSTERCTL_ENDPOINTS $PORT $ETCDCTL_CACERT" >> "$ROOT/seen-$(basename "$PWD")"; echo up; exec sleep 1000',
  ].join('\n'),
  'shop/clusterctl.yaml': [
    'basePort: auto',
    'processes: { db: { stop: "kill $(cat db.pid) && rm db.pid", grace: 5s }, web: { ready: { log: up } } }',
  ].join('\n'),
  'shop/.gitignore': '',
};

const works = /^exit 0$/;
const refusedTest = /its stop command may stop the development server.*exit 1$/s;
const lost = String.raw`the state folder \S+/\.clusterctl has disappeared.*etcd1.*snapshot save`;
const moved = String.raw`the folder of the run has moved from \S+/row to \S+/renamed`;

interface Row {
  readonly mishap: string;
  /** Where the checkout is afterwards. */
  readonly folder?: string;
  readonly status: RegExp;
  readonly restart: RegExp;
  readonly restartMember: RegExp;
  readonly reload: RegExp;
}

const unnoticed = { status: /^NAME/, restart: works, restartMember: works, reload: works };
const rows: readonly Row[] = [
  {
    mishap: 'git clean -fdxq -e db.pid',
    status: new RegExp(`${lost}.*exit 0$`, 's'),
    restart: new RegExp(`${lost}.*exit 0$`, 's'),
    restartMember: new RegExp(`etcd1 is not restarted.*${lost}.*exit 1$`, 's'),
    reload: new RegExp(`${lost}.*exit 0$`, 's'),
  },
  { mishap: 'touch draft && git stash -uq && [ ! -e draft ]', ...unnoticed },
  {
    mishap: 'cd .. && mv row renamed && cp -R shop row && echo 0x > row/db.pid',
    folder: 'renamed',
    status: new RegExp(`${moved}.*exit 0$`, 's'),
    restart: new RegExp(`${moved}.*exit 1$`, 's'),
    restartMember: new RegExp(`${moved}.*exit 1$`, 's'),
    reload: new RegExp(`${moved}.*exit 1$`, 's'),
  },
  { mishap: 'rm -rf "$TMPDIR"/*', ...unnoticed },
  {
    mishap: 'mv ../installed ../uninstalled',
    ...unnoticed,
    restartMember: /etcd1 is not restarted.*installed\/dist\S+ is missing.*exit 1$/s,
  },
];

it('each command works or says why not, and none reaches another checkout', { timeout: 300_000 }, async (test) => {
  needsGit(test);
  const { attempt, succeed, status, install, has } = machine(test, project);
  const pidsIn = async (folder: string) =>
    Object.fromEntries((await status(folder)).processes.map(({ name, pid }) => [name, pid]));
  install();
  await succeed('shop', `ln -s ../shared/Procfile Procfile && ${commitAll} && echo db.pid > .git/info/exclude`);
  await succeed('.', 'cp -R shop other && cd other && clusterctl start --detach -f Procfile --members 1');
  await succeed('other', 'clusterctl etcdctl put owner other');
  const ofOther = await pidsIn('other');

  for (const { mishap, folder = 'row', ...cells } of rows) {
    const cell = async (line: string, expected: RegExp, where = folder) =>
      test.expect.soft(await attempt(where, line), `${line} after ${mishap}`).toMatch(expected);
    await succeed('.', 'rm -rf row renamed seen-row && cp -R shop row');
    await succeed('row', '../installed/bin/clusterctl start --detach -f Procfile --members 1 --tls');
    await succeed('row', 'clusterctl etcdctl put owner row');
    const before = await pidsIn('row');

    await succeed('row', mishap);

    if (folder !== 'row') await cell('clusterctl reset', /no supervisor runs \S+\/row\/Procfile.*exit 1$/s, 'row');
    if (folder !== 'row')
      await cell('clusterctl start --detach -f Procfile --members 1', /has moved to \S+\/renamed.*exit 1$/s, 'row');
    if (mishap.includes('uninstalled')) await cell('clusterctl fault restart etcd1', /is missing.*exit 1$/s);
    await cell('clusterctl test true', refusedTest);
    await cell('clusterctl status', cells.status);
    await cell('clusterctl restart web', cells.restart);
    await cell('clusterctl reload', cells.reload);
    test.expect.soft(await pidsIn(folder), mishap).toEqual({ ...before, web: test.expect.any(Number) });
    await cell('clusterctl restart etcd1', cells.restartMember);
    await cell('sort -u ../seen-row | wc -l', /^ *1\nexit 0$/);
    if (folder === 'row') await cell('clusterctl etcdctl get owner', /^owner\nrow\nexit 0$/);
    await cell('clusterctl exec printenv CLUSTERCTL_STATE_DIR', new RegExp(`/${folder}/.clusterctl\nexit 0$`));
    await cell('clusterctl stop', works);

    test.expect.soft(has(`${folder}/db.pid`), `the stop command after ${mishap}`).toBe(false);
    if (folder !== 'row') test.expect.soft([has('row/db.pid'), has('row/.clusterctl')]).toEqual([true, false]);
    test.expect(await pidsIn('other'), mishap).toEqual(ofOther);
  }
  test.expect(await succeed('other', 'clusterctl etcdctl get owner')).toBe('owner\nother');
});
