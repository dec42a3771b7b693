/** The bundled etcdutl does to files what the real one does, and members of both kinds start from what it has made. */
import { cpSync, existsSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { etcdctl } from '../../src/cli/etcd-tools/etcdctl/commands.ts';
import { etcdutl } from '../../src/cli/etcd-tools/etcdutl/commands.ts';
import { bundledEtcd, TestMember } from '../support/member/member.ts';
import { withoutChance } from '../support/real-etcd/ctl-output.ts';
import { type Run, realProgram, run } from '../support/real-etcd/real-etcd.ts';
import { runTool } from '../support/real-etcd/tool-host.ts';

const [real, realEtcd] = [realProgram('etcdutl') ?? '', realProgram('etcd') ?? ''];

let member: TestMember;
let snapshot = '';

/** Runs the same command with both programs, on paths of their own, and expects the same of both. */
async function both(line: string): Promise<Run> {
  const words = (own: string) =>
    line.replaceAll('SNAPSHOT', snapshot).replaceAll('OWN', join(member.folder, own)).split(' ');
  const expected = await run(real, words('real'));
  const seen = await runTool(etcdutl, words('bundled'));
  const shown = ({ code, stdout, stderr }: Run, own: string) => ({
    code,
    stdout: withoutSummaries(withoutChance(stdout)),
    stderr: withoutSummaries(stderr.replace(/^\d{4}-.*\n/gm, '')).replaceAll(join(member.folder, own), 'OWN'),
  });
  expect(shown(seen, 'bundled')).toEqual(shown(expected, 'real'));
  return expected;
}

/** Removes what help pages say about commands and flags. */
function withoutSummaries(text: string): string {
  return text.replace(/(?<=\S) {3,}\S.*$/gm, '');
}

describe.skipIf(real === '')('etcdutl', () => {
  beforeAll(async () => {
    member = await TestMember.create();
    await member.start().ready;
    const ctl = (...words: string[]) => runTool(etcdctl, words, { env: { ETCDCTL_ENDPOINTS: member.endpoint } });
    for (const key of ['a', 'b', 'c']) await ctl('put', key, 'value');
    await ctl('del', 'b');
    snapshot = join(member.folder, 'snapshot.db');
    expect(await ctl('snapshot', 'save', snapshot)).toMatchObject({ code: 0 });
    await member.kill('SIGTERM');
    for (const own of ['real', 'bundled']) {
      cpSync(member.dataDir, join(member.folder, `${own}.stopped`), { recursive: true });
      // The real etcdutl changes the files that it hashes.
      cpSync(snapshot, join(member.folder, `${own}.db`));
    }
  });
  afterAll(() => member.close());

  it.each([
    ...['simple', 'json', 'fields', 'table', 'protobuf', 'yaml'].map(
      (format) => `snapshot status SNAPSHOT -w ${format}`,
    ),
    ...['hashkv OWN.db', 'hashkv OWN.db --rev 3 -w json', 'hashkv OWN.db --rev 99', 'hashkv'],
    ...[
      'snapshot status OWN.gone',
      'snapshot restore OWN.gone --data-dir OWN.no',
      'snapshot restore SNAPSHOT --name x',
    ],
    ...['defrag', 'defrag --data-dir OWN.stopped', 'migrate --data-dir OWN.stopped', 'migrate --target-version=3.6'],
    ...['migrate --data-dir OWN.stopped --target-version=3.5', 'migrate --data-dir OWN.stopped --target-version=3.6'],
    ...['version', 'bogus', 'snapshot bogus', 'snapshot status --bogus'],
  ])('%s', async (line) => {
    await both(line);
  });

  it('hashkv makes no file that is missing, unlike the real one', async () => {
    const path = join(member.folder, 'missing.db');
    const stderr = `Error: open ${path}: no such file or directory\n`;
    expect(await runTool(etcdutl, ['hashkv', path])).toMatchObject({ code: 1, stderr });
    expect(existsSync(path)).toBe(false);
  });

  it('restores directories that members of both kinds start from', async () => {
    const { peerUrl, endpoint } = member.options;
    const flags = `--name infra1 --initial-cluster infra1=${peerUrl} --initial-advertise-peer-urls ${peerUrl}`;
    expect(await both(`snapshot restore SNAPSHOT --data-dir OWN.restored ${flags}`)).toMatchObject({ code: 0 });
    expect(await both(`snapshot restore SNAPSHOT --data-dir OWN.restored ${flags}`)).toMatchObject({ code: 1 });
    await both('hashkv OWN.restored/member/snap/db');
    for (const binary of [realEtcd, bundledEtcd]) {
      const dataDir = join(member.folder, `${binary === realEtcd ? 'real' : 'bundled'}.started`);
      cpSync(join(member.folder, 'bundled.restored'), dataDir, { recursive: true });
      await using started = new TestMember({ ...member.options, binary, dataDir });
      await started.start().ready;
      const read = await runTool(etcdctl, ['get', '', '--prefix', '--keys-only'], {
        env: { ETCDCTL_ENDPOINTS: endpoint },
      });
      expect(read).toMatchObject({ code: 0, stdout: 'a\n\nc\n\n' });
    }
  });
});
