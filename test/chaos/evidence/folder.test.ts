/** Which files in a folder a new run may replace. */
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { clearFolder, folderName, makeDataFolder, takeFolder } from '../../../src/chaos/evidence/folder.ts';
import { junitXml } from '../../../src/chaos/evidence/junit.ts';
import type { Outcome, ScenarioResult } from '../../../src/chaos/result/result.ts';

let folder = '';
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

const visible = () => readdirSync(folder).filter((name) => !name.startsWith('.'));
const write = (name: string, text = '') => writeFileSync(join(folder, name), text);

function result(outcome: Outcome): ScenarioResult {
  const etcd = { program: 'bundled', version: '3.6.5' };
  const times = { startedAt: '2026-01-01T00:00:00.000Z', startMs: 0, durationMs: 1 };
  return {
    version: 1,
    name: 'a',
    file: 'a.yaml',
    seed: 1,
    outcome,
    ...times,
    etcd,
    members: [],
    steps: [],
    checks: [],
  };
}

it('replaces the evidence of an earlier run, even of one that broke off, and leaves other files alone', () => {
  write('notes.txt');
  expect(takeFolder(folder)).toEqual([]);
  write('scenario.yaml');
  mkdirSync(join(folder, 'logs'));
  makeDataFolder(folder);
  expect(takeFolder(folder)).toEqual([]);
  expect(visible()).toEqual(['notes.txt']);
});

it('takes no folder for the data of members that they did not write', () => {
  expect(takeFolder(folder)).toEqual([]);
  mkdirSync(join(folder, 'data'));
  expect(() => makeDataFolder(folder)).toThrow('EEXIST');
  expect(takeFolder(folder)).toEqual(['data']);
  expect(visible()).toEqual(['data']);
});

it.each([
  ['several', clearFolder],
  ['one', (path: string) => expect(takeFolder(path)).toEqual([])],
])('a run of %s scenarios replaces the evidence of several earlier ones, and nothing else', (_, clear) => {
  for (const name of ['a-111', 'b-222', 'b-222-2', 'mine', 'logs-5']) mkdirSync(join(folder, name));
  expect(takeFolder(folder)).toEqual([]);
  for (const name of ['a-111', 'b-222', 'b-222-2', 'mine']) expect(takeFolder(join(folder, name))).toEqual([]);
  for (const file of ['report.html', 'a-111/summary.md', 'b-222/summary.md', 'b-222/notes', 'mine/summary.md', 'notes'])
    write(file);
  clear(folder);
  const left = readdirSync(folder, { recursive: true }).map(String);
  const expected = ['b-222', 'b-222/notes', 'logs-5', 'mine', 'mine/.clusterctl-evidence', 'mine/summary.md', 'notes'];
  expect(left.filter((name) => name !== '.clusterctl-evidence').sort()).toEqual(expected);
});

it('knows the junit.xml of several scenarios without a mark, but no other file', () => {
  write('junit.xml', junitXml([result('passed')]));
  expect(takeFolder(folder)).toEqual([]);
  rmSync(join(folder, '.clusterctl-evidence'));
  write('result.json', '{"version":1}');
  expect(takeFolder(folder)).toEqual(['result.json']);
});

it.each([
  ['leader loss', 'leader loss-7'],
  ['Leader loss: three times?', 'Leader loss- three times--7'],
  ['kill/restart', 'kill-restart-7'],
  ['../x', '-.-x-7'],
  ['größer 🙂', 'größer --7'],
  ['x'.repeat(300), `${'x'.repeat(60)}-7`],
])('names the folder of a run so that it stays in its place and can be uploaded: %s', (scenario, name) => {
  expect(folderName(scenario, 7)).toBe(name);
});
