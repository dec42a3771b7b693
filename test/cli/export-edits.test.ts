import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { writeExport } from '../../src/cli/export/write.ts';
import { signature } from '../../src/supervisor/export/application.ts';
import { enterProject } from '../run/project/env-project.ts';

const header = `# ${signature('systemd', 'app')}`;

function exported(bodies: Record<string, string>, flags: { force?: boolean; overwritesEdits?: boolean } = {}) {
  const files = Object.entries(bodies).map(([name, body]) => ({ name, text: `${header}\n${body}\n` }));
  return writeExport('.', files, {
    format: 'systemd',
    app: 'app',
    mode: 0o644,
    force: false,
    overwritesEdits: false,
    ...flags,
  });
}

const refusal = (name: string) => ({ error: [expect.stringMatching(new RegExp(`^${name} .*--overwrite-edits`))] });

describe('a second export', () => {
  it('replaces and removes the files that nobody has edited', () => {
    enterProject({});
    exported({ 'app-a': '1', 'app-b': '1' });
    expect(exported({ 'app-a': '2' })).toMatchObject({ value: { written: ['app-a'], removed: ['app-b'] } });
  });

  it.each([{ 'app-a': '2', 'app-b': '1' }, { 'app-a': '2' }])('of %j changes nothing after an edit', (bodies) => {
    enterProject({});
    exported({ 'app-a': '1', 'app-b': '1' });
    appendFileSync('app-b', 'mine\n');
    for (const force of [false, true]) expect(exported(bodies, { force })).toMatchObject(refusal('app-b'));
    expect([readFileSync('app-a', 'utf8'), readFileSync('app-b', 'utf8')]).toEqual([
      expect.stringMatching(/\n1\n$/),
      expect.stringMatching(/mine\n$/),
    ]);
    expect(exported(bodies, { overwritesEdits: true }).ok).toBe(true);
    expect(existsSync('app-b') && readFileSync('app-b', 'utf8').includes('mine')).toBe(false);
  });

  it('replaces an edited file that it would write the same', () => {
    enterProject({});
    exported({ 'app-a': '1' });
    appendFileSync('app-a', '2\n');
    expect(exported({ 'app-a': '1\n2' }).ok).toBe(true);
  });

  it('takes a file without a checksum for edited if it differs below its header', () => {
    enterProject({});
    exported({ 'app-a': '1' });
    writeFileSync('app-a', readFileSync('app-a', 'utf8').replace(/ Checksum \w+\./, ''));
    for (const bodies of [{ 'app-a': '2' }, {}]) expect(exported(bodies)).toMatchObject(refusal('app-a'));
    expect(exported({ 'app-a': '1' }).ok).toBe(true);
  });

  it("does not replace another's file with --overwrite-edits", () => {
    enterProject({ 'app-a': 'mine' });
    expect(exported({ 'app-a': '1' }, { overwritesEdits: true })).toMatchObject({
      error: [expect.stringContaining('--force')],
    });
  });
});
