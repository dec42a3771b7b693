/** What `etcd --etcd-version 3.7` makes of flags, variables and files. */
import { expect, it } from 'vitest';
import { parseCommand } from '../../../src/server/config/command.ts';
import { gateEnabled } from '../../../src/server/config/feature-gates.ts';

function parse(release: string, line: string, environment = {}, file = '') {
  const args = ['--etcd-version', release, ...line.split(' ').filter((word) => word !== '')];
  return parseCommand({ program: 'etcd', args, environment, readFile: () => file });
}

async function running(...input: Parameters<typeof parse>) {
  const command = await parse(...input);
  if (command.type !== 'run') throw new Error(JSON.stringify(command));
  return { ...command, messages: command.lines.map(({ message }) => message) };
}

it.each([
  ['--experimental-corrupt-check-time 1s', 'flag provided but not defined: -experimental-corrupt-check-time'],
  ['--discovery-proxy x', 'flag provided but not defined: -discovery-proxy'],
  ['--enable-v2', 'flag provided but not defined: -enable-v2'],
])('3.7 refuses %s, which 3.6 takes', async (line, text) => {
  expect(await parse('3.7', line)).toMatchObject({ exitCode: 2, text: expect.stringContaining(text) });
  await running('3.6', line);
});

it.each([
  '--feature-gates=PriorityRequest=true',
  '--v2-deprecation=write-only-skip-check',
  '--listen-client-urls unix:///tmp/a.sock --advertise-client-urls unix:///tmp/a.sock',
])('3.7 takes %s, which 3.6 refuses', async (line) => {
  await running('3.7', line);
  expect((await parse('3.6', line)).type).not.toBe('run');
});

it('AllAlpha switches only the gates of its release', async () => {
  const isOn = async (release: string) =>
    gateEnabled((await running(release, '--feature-gates=AllAlpha=true')).config.featureGates, 'PriorityRequest');
  expect([await isOn('3.6'), await isOn('3.7')]).toEqual([false, true]);
});

it('3.7 ignores removed flags in the environment and in the file, and warns of both', async () => {
  const variable = await running('3.7', '', { ETCD_EXPERIMENTAL_CORRUPT_CHECK_TIME: '1s' });
  expect(variable.config.corruptCheckTimeMs).toBe(0);
  expect(variable.messages).toContain('unrecognized environment variable');
  const file = await running('3.7', '--config-file a.yaml', {}, 'experimental-initial-corrupt-check: true');
  expect(gateEnabled(file.config.featureGates, 'InitialCorruptCheck')).toBe(false);
  expect(file.messages).toContain('etcd 3.7 no longer knows this key of the configuration file, and ignores it');
});

it('3.7 keeps --snapshot-count, and postpones the end of --max-snapshots', async () => {
  const { messages } = await running('3.7', '--snapshot-count 5 --max-snapshots 2');
  expect(messages.filter((message) => message.includes('deprecated'))).toEqual([
    '--max-snapshots is deprecated in 3.6 and will be decommissioned in 3.8.',
  ]);
});

it('--version and --help are those of the release', async () => {
  expect(await parse('3.7', '--version')).toMatchObject({ text: expect.stringMatching(/^etcd Version: 3\.7\.4\n/) });
  expect(await parse('3.7', '--help')).toMatchObject({ text: expect.not.stringContaining('--discovery-proxy') });
});
