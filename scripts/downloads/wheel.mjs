// Writes the wheel for Python: the package in sdk/python, and the single executable as its script.
// https://packaging.python.org/en/latest/specifications/binary-distribution-format/
import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { manifest, root, run } from './tools.mjs';

/** The oldest systems that the executable's Node runs on. A tag cannot name the minor version of macOS, which is 13.5. */
const platformTags = {
  'linux-x64': 'manylinux_2_28_x86_64',
  'linux-arm64': 'manylinux_2_28_aarch64',
  'darwin-arm64': 'macosx_13_0_arm64',
};
const licences = ['LICENSE', 'NOTICE', 'THIRD-PARTY-LICENSES.txt'];

/** Takes and returns what each `write` of formats.mjs does. */
export function writeWheel({ tree, work, out, level }) {
  const version = pythonVersion(manifest.version);
  const tag = `py3-none-${platformTags[`${process.platform}-${process.arch}`]}`;
  const script = `clusterctl-${version}.data/scripts/clusterctl`;
  const info = `clusterctl-${version}.dist-info`;
  const sources = join(root, 'sdk', 'python', 'clusterctl');
  const modules = readdirSync(sources).filter((name) => /\.(?:py|typed)$/.test(name));
  const files = new Map([
    ...modules.map((name) => [`clusterctl/${name}`, readFileSync(join(sources, name))]),
    [script, readFileSync(join(tree, 'clusterctl'))],
    ...licences.map((name) => [`${info}/licenses/${name}`, readFileSync(join(tree, name))]),
    [`${info}/METADATA`, metadata(version)],
    [`${info}/WHEEL`, lines('Wheel-Version: 1.0', 'Generator: clusterctl', 'Root-Is-Purelib: false', `Tag: ${tag}`)],
    [`${info}/entry_points.txt`, lines('[pytest11]', 'clusterctl = clusterctl.pytest_plugin')],
  ]);
  files.set(`${info}/RECORD`, lines(...[...files].map(recordLine), `${info}/RECORD,,`));

  const folder = join(work, 'wheel');
  for (const [name, bytes] of files) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), bytes, { mode: name === script ? 0o755 : 0o644 });
  }
  const file = join(out, `clusterctl-${version}-${tag}.whl`);
  rmSync(file, { force: true }); // zip would add to it
  run('zip', ['-X', `-${level}`, file, ...files.keys()], { cwd: folder });
  return file;
}

/** Spells a version of npm as PEP 440 does: 1.2.0-rc.1 becomes 1.2.0rc1. Throws if it has no such spelling. */
function pythonVersion(version) {
  const [, release, stage, number] = /^(\d+\.\d+\.\d+)(?:-(alpha|beta|rc)\.(\d+))?$/.exec(version) ?? [];
  if (release === undefined) throw new Error(`a wheel cannot have the version ${version}: use 1.2.0 or 1.2.0-rc.1`);
  return stage === undefined ? release : release + { alpha: 'a', beta: 'b', rc: 'rc' }[stage] + number;
}

function metadata(version) {
  return lines(
    'Metadata-Version: 2.4',
    'Name: clusterctl',
    `Version: ${version}`,
    `Summary: ${manifest.description}`,
    `License-Expression: ${manifest.license}`,
    ...licences.map((name) => `License-File: ${name}`),
    'Classifier: Framework :: Pytest',
    'Requires-Python: >=3.15',
  );
}

function recordLine([name, bytes]) {
  return `${name},sha256=${createHash('sha256').update(bytes).digest('base64url')},${bytes.length}`;
}

function lines(...texts) {
  return Buffer.from(`${texts.join('\n')}\n`);
}
