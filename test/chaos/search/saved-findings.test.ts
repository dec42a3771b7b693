import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import type { Replay } from '../../../src/chaos/search/finding-list.ts';
import type { Failure, Phase } from '../../../src/chaos/search/phase.ts';
import { causeLine, SavedFindings } from '../../../src/chaos/search/saved-findings.ts';
import { scenarioText } from '../../../src/chaos/search/subject.ts';
import { scenarioOf } from '../phases/faults/shop.ts';

const failure = { ran: {}, symptom: { key: 'down', check: 'page' } } as Failure;
const phase = {
  type: 'batch',
  scriptOf: () => ({ steps: [{ fault: 'kill app' }] }),
  shrinking: { causesOf: () => ['down'] },
} as unknown as Phase;

it('does not replay a saved finding whose fault has become impossible', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const text = 'run: ./shop';
  const flags = { etcd: null, members: null, procfile: null, formation: null };
  const subject = { file: join(folder, 'shop.yaml'), text, scenario: scenarioOf(text), flags };
  for (const target of ['app', 'database']) {
    const steps = [{ fault: `restart ${target}` }];
    const saved = scenarioText(subject, { steps, seed: 1, cwd: '.', comment: [causeLine(failure, phase)] });
    writeFileSync(join(folder, `${target}.yaml`), saved);
  }
  const run = vi.fn<Replay>().mockResolvedValue(null);
  await new SavedFindings(folder, subject).replay(failure, phase, run);
  expect(run.mock.calls.map(([{ steps }]) => steps)).toEqual([[{ fault: 'restart app' }]]);
});

it('recognizes a crash by its cause id, unless the scenario now fails with another error', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const text = 'run: ./shop';
  const flags = { etcd: null, members: null, procfile: null, formation: null };
  const subject = { file: join(folder, 'shop.yaml'), text, scenario: scenarioOf(text), flags };
  const crashWith = (error: string) => ({ ...failure, symptom: { ...failure.symptom, error } });
  const comment = [causeLine(crashWith('bad magic'), phase)];
  const file = join(folder, 'old.yaml');
  writeFileSync(file, scenarioText(subject, { steps: [{ fault: 'restart app' }], seed: 1, cwd: '.', comment }));

  const ran = { ...failure.ran, symptoms: [crashWith('bad magic').symptom] };
  const saved = new SavedFindings(folder, subject);
  const crashes = [crashWith('bad magic'), crashWith('end of file')];
  for (const crash of crashes) await saved.replay(crash, phase, async () => ran);
  expect(crashes.map((crash) => saved.fileOf(crash, phase))).toEqual([file, undefined]);
});

it('recognizes a saved finding with another election timeout and rate', () => {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const text = 'load: { workload: register, client: x }';
  const flags = { etcd: null, members: null, procfile: null, formation: null };
  const subject = { file: join(folder, 'kv.yaml'), text, scenario: scenarioOf(text), flags };
  const [file, steps] = [join(folder, 'found.yaml'), [{ fault: 'elect follower' }]];
  writeFileSync(file, scenarioText(subject, { steps, seed: 1, cwd: '.', electionTimeoutMs: 2_000, perSecond: 25 }));
  const saved = new SavedFindings(folder, subject);
  expect(saved.fileWith({ steps })).toBe(file);
  expect(saved.fileWith({ steps, electionTimeoutMs: 2_500, perSecond: 20 })).toBe(file);
});

it.each([
  ['a copy from the evidence of a search', (text: string) => `${text}relativeTo: command\n`],
  [
    'a finding of 0.11.0',
    (text: string) =>
      text.replace('atomic: true', 'atomic: { strict: true }').replace('members: 3', 'members: 3, recovery: etcd'),
  ],
])('recognizes %s', (_, change) => {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const text = 'run: ./shop\ncluster: { members: 3 }\nactions: { pay: { exec: ./pay, atomic: true } }';
  const flags = { etcd: null, members: null, procfile: null, formation: null };
  const subject = { file: resolve('shop.yaml'), text, scenario: scenarioOf(text), flags };
  const [file, steps] = [join(folder, 'found.yaml'), [{ fault: 'restart app' }]];
  const written = scenarioText(subject, { steps, seed: 1, cwd: process.cwd() });
  expect(change(written)).not.toBe(written);
  writeFileSync(file, change(written));
  expect(new SavedFindings(folder, subject).fileWith({ steps })).toBe(file);
});
