/** The guides that need other packages. The guide to Python needs the wheel, so test/long/without-node.deep.test.ts runs it. */
import { execa } from 'execa';
import { expect, it } from 'vitest';
import { runPage } from '../manual/run-page.ts';
import { whyNoTap } from '../support/faults/tap.ts';
import { clientPrograms, install } from './clients/programs.ts';

it.for([
  // vet would analyse all of gRPC first.
  ['go', 'clientv3 for Go', ['go/go.mod', 'go/go.sum'], { GOFLAGS: '-vet=off', CLONE: `${import.meta.dirname}/../..` }],
  // These flags halve the start.
  ['java', 'jetcd', [], { JAVA_TOOL_OPTIONS: '-XX:TieredStopAtLevel=1 -XX:+UseSerialGC' }],
] as const)(
  'the guide to tests in %s does what it shows',
  { timeout: 600_000 },
  async ([page, library, files, env], { skip }) => {
    const client = clientPrograms.find(({ name }) => name === library) ?? expect.unreachable();
    const program = await install(client);
    if (!program.ok) return skip(program.error);
    const copies = files.map((file) => `${import.meta.dirname}/clients/${file}`);
    await runPage(`docs/guides/${page}.md`, env, copies);
  },
);

it('the guide to your own Raft does what it shows', { timeout: 600_000 }, async ({ skip }) => {
  if (whyNoTap !== null) skip(whyNoTap);
  // Debian's Python comes first, because it has the module.
  const python = '/usr/bin/python3';
  if ((await execa(python, ['-c', 'import pysyncobj'], { reject: false })).failed) skip('needs python3-pysyncobj');
  await runPage('docs/guides/own-raft.md', {
    PAGE_SET_UP: `mkdir bin; ln -s ${python} bin; PATH=$PWD/bin:$PATH`,
    CLUSTERCTL_TAP: 'on',
  });
});
