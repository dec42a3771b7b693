/** `clusterctl chaos check`, as people and programs use it. The examples of its page show the exit codes 0 and 1. */
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Installation, install, Run } from '../supervisor-harness.ts';

let installation: Installation;
let cwd: string;

beforeAll(async () => {
  installation = await install();
  cwd = mkdtempSync(join(installation.folder, 'case-'));
});
afterAll(() => installation.remove());

async function check(...args: readonly string[]) {
  const run = new Run(installation, { cwd, args: ['chaos', 'check', ...args] });
  const { code } = await run.ended;
  return { code, stdout: run.stdout.toString(), stderr: run.stderr };
}

describe('clusterctl chaos check', () => {
  it('exits 2 and names the line and the field that are wrong', async () => {
    writeFileSync(
      join(cwd, 'bad.jsonl'),
      '{"version":1}\n{"type":"grant","client":1,"call":"now","outcome":"unknown"}\n',
    );
    const stderr =
      'clusterctl: nosuch.jsonl: no such file or directory\n' +
      'clusterctl: bad.jsonl:2: call: expected milliseconds, 0 or more, not "now"\n';
    expect(await check('nosuch.jsonl', 'bad.jsonl')).toEqual({ code: 2, stdout: '', stderr });
  });

  it('reads a history of Jepsen that is one long line, and refuses flags that do not fit it', {
    tags: 'slow',
  }, async () => {
    const events = Array.from({ length: 4000 }, (_, at) => ({ process: 0, type: at % 2 ? 'ok' : 'invoke', f: 'read' }));
    writeFileSync(join(cwd, 'long.json'), JSON.stringify(events));
    expect(await check('long.json')).toMatchObject({ code: 0, stdout: expect.stringContaining('2000 operations') });
    const stderr = 'clusterctl: long.json: --allow: a register that is linearizable can allow nothing\n';
    expect(await check('long.json', '--allow', 'lost')).toMatchObject({ code: 2, stderr });
  });

  it('takes the workload and the initial value of a Jepsen history as flags', { tags: 'slow' }, async () => {
    writeFileSync(join(cwd, 'zero.txt'), '0 :invoke :read nil\n0 :ok :read 0');
    writeFileSync(join(cwd, 'adds.txt'), '0 :invoke :add 1\n0 :ok :add 1\n0 :invoke :read nil\n0 :ok :read nil');
    expect(await check('zero.txt', '--initial', '0')).toMatchObject({ code: 0 });
    expect(await check('adds.txt', '--workload', 'counter')).toMatchObject({
      code: 1,
      stdout: expect.stringContaining('x was 0'),
    });
    expect(await check('adds.txt', '--workload', 'set', '--initial', '0')).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('--initial applies only'),
    });
  });

  it('exits 3 if there is too much to search', { tags: 'slow' }, async () => {
    const operation = { client: 1, call: 1, return: 2 };
    const lines = Array.from({ length: 4001 }, (_, at) => [
      { ...operation, type: 'put', key: `x${at}`, value: '1', outcome: 'failed' },
      { ...operation, type: 'get', key: 'x', prefix: true, kvs: [], outcome: 'ok' },
    ]);
    const text = [{ version: 1 }, ...lines.flat()].map((line) => JSON.stringify(line)).join('\n');
    writeFileSync(join(cwd, 'hard.jsonl'), text);
    const { code, stdout } = await check('hard.jsonl', '--output', 'json');
    expect(code).toBe(3);
    expect(JSON.parse(stdout)).toMatchObject({ version: 1, outcome: 'undecided', files: [{ file: 'hard.jsonl' }] });
  });
});
