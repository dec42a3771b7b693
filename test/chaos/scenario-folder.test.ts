import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { emptyFolderText, scenarioFilesAt } from '../../src/chaos/scenario-folder.ts';

const steps = 'steps: [{ run: "true" }]';

function folderWith(files: Readonly<Record<string, string>>): string {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
  return folder;
}

const namesIn = (folder: string) => scenarioFilesAt(folder).map((file) => relative(folder, file));

it('finds the files with steps in all subfolders, also those with a syntax error', () => {
  const folder = folderWith({
    'z.yaml': steps,
    'pay/b-10.yaml': steps,
    'pay/b-2.yml': `{ ${steps} }`,
    'pay/deep/broken.yaml': 'steps: [',
    'pay/compose.yaml': 'jobs: { test: { steps: [] } }',
    'pay/chart.yaml': '{{ template',
  });
  expect(namesIn(folder)).toEqual(['z.yaml', 'pay/b-2.yml', 'pay/b-10.yaml', 'pay/deep/broken.yaml']);
});

it('skips notes, evidence, hidden folders, links and node_modules', () => {
  const folder = folderWith({
    'notes/a.yaml': steps,
    '.git/a.yaml': steps,
    'app/node_modules/a.yaml': steps,
    'report/.clusterctl-evidence': 'scenario.yaml\nlogs\n',
    'report/scenario.yaml': steps,
    'report/logs/a.yaml': steps,
    'report/own.yaml': steps,
  });
  symlinkSync(folder, join(folder, 'loop'));
  symlinkSync('own.yaml', join(folder, 'report/link.yaml'));
  expect(namesIn(folder)).toEqual(['report/own.yaml']);
});

it('takes a folder of notes for one without scenarios, and says where they are', () => {
  const folder = folderWith({ 'notes/a.yaml': steps });
  expect(scenarioFilesAt(folder)).toEqual([folder]);
  expect(emptyFolderText(folder)).toContain(`pass ${folder}/notes to run them`);
  expect(namesIn(join(folder, 'notes'))).toEqual(['a.yaml']);
});
