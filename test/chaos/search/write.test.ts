import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { Redactor } from '../../../src/base/notices/redactor.ts';
import { judge } from '../../../src/chaos/runner/judge.ts';
import type { Finding } from '../../../src/chaos/search/result.ts';
import { symptomsOf } from '../../../src/chaos/search/symptom.ts';
import { removeScenario, writeFinding } from '../../../src/chaos/search/write.ts';
import { faultPhaseOf, scenarioOf } from '../phases/faults/shop.ts';
import { plainDraw, simulateRun } from '../verdict/simulated-search.ts';

async function folderWithEarlierFinding() {
  const out = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  onTestFinished(() => rmSync(out, { recursive: true }));
  const earlier = join(out, 'web-1.yaml');
  writeFileSync(earlier, 'earlier');

  const text = 'run: ./shop';
  const flags = { etcd: null, members: null, procfile: null, formation: null };
  const subject = { file: join(out, 'shop.yaml'), text, scenario: scenarioOf(text), flags };
  const crash = judge({ kind: 'process', subject: 'web', outcome: 'failed', code: 'crashed', detail: '' });
  const result = { ...(await simulateRun(plainDraw, [{ wait: '1s' }])), checks: [crash] };
  const ran = { result, symptoms: symptomsOf(result), logs: [], evidence: null };
  const symptom = ran.symptoms[0] ?? expect.unreachable();
  const write = (runs: number, previous?: Finding, knownFile?: string) =>
    writeFinding(
      { trial: [], symptom, ran, runs, failures: runs, isRepeated: runs > 1, isDelayed: false },
      faultPhaseOf(subject.scenario),
      {
        subject,
        redactor: new Redactor([]),
        out,
        folder: join(out, 'evidence'),
        manualFolder: 'docs',
        baseline: ran,
        knownFile,
        previous,
      },
    );
  const files = () => Object.fromEntries(readdirSync(out).map((name) => [name, readFileSync(join(out, name), 'utf8')]));
  return { earlier, write, files };
}

it('a scenario has rounds until its repetitions have replaced it', async () => {
  const { write, files } = await folderWithEarlierFinding();
  const draft = write(1);
  expect(files()).toEqual({ 'web-1.yaml': 'earlier', 'web-2.yaml': expect.stringContaining('rounds: 8') });
  write(2, draft);
  expect(files()['web-2.yaml']).toContain('rounds: 3');
  write(3, draft);
  expect(files()).toEqual({ 'web-1.yaml': 'earlier', 'web-2.yaml': expect.not.stringContaining('rounds') });
});

it('a draft that proves known is removed, and nothing changes or removes the earlier scenario', async () => {
  const { earlier, write, files } = await folderWithEarlierFinding();
  const improved = write(3, write(2, write(1), earlier));
  removeScenario(improved);
  expect([improved.file, files()]).toEqual([earlier, { 'web-1.yaml': 'earlier' }]);
});
