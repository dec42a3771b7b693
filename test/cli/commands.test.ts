import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { noticeText } from '../../src/base/notices/notice.ts';
import { findFlag, flagWarnings } from '../../src/cli/command-line/arguments.ts';
import { listAllCommands, listCommands } from '../../src/cli/command-line/command.ts';
import { type Flag, valuesOf } from '../../src/cli/command-line/flags.ts';
import { commandHelp, listedFlags, overview } from '../../src/cli/command-line/help.ts';
import { commands } from '../../src/cli/command-table.ts';
import { parsed } from './command-line.ts';

const all = await listAllCommands(commands);
const flags = new Map(all.flatMap(([, command]) => Object.entries(command.flags)));

const json = 'json output';
const target = 'procfile members basedir state-dir rpc-port control-tcp control-token-file';
const envFiles = 'procfile members basedir env env-rules';
const processes = `${envFiles} config formation base-port set-ports client-port etcd-flags etcd etcd-version state-dir grace stop-signal`;
const run = `${processes} recovery fresh tls snapshot fabric disks links exit-on-any exit-on-error rpc-server control-tcp control-token-file history history-files history-size`;
const reach = 'endpoints cacert cert key insecure-skip-tls-verify user password';
const remote = `${reach} write-prefix faults`;
const lines = `${target} ${json} lines since grep timestamps prefix color`;

/** The flags that affect each form of a command. The flag under test replaces `%`, or else is appended. */
const effective: Readonly<Record<string, string>> = {
  init: `${json} basedir`,
  start: `${run} ${remote} ${json} rpc-port exit-on-stop exit-code tui color timestamps prefix detach with-deps`,
  'start --detach': `${run} ${remote} ${json} rpc-port exit-on-stop exit-code deadline detach with-deps`,
  stop: `${target} ${json}`,
  'test % true': `${run} deadline keep fsync fail-on-warnings accept-warnings`,
  'restart web': `${target} ${json} rolling tty deadline`,
  'restart --rolling': `${target} ${json} rolling tty deadline`,
  'scale web=2': `${target} ${json}`,
  reload: `${target} ${json}`,
  reset: `${target} ${json} deadline root-password`,
  session: '',
  'run restart web': `${target} ${json} rolling tty`,
  'run restart web --rolling': `${target} ${json} rolling tty deadline`,
  'run % true': `${envFiles} config etcd state-dir rpc-port`,
  'exec % true': `${envFiles} config etcd state-dir rpc-port`,
  status: `${target} ${reach} ${json} cluster`,
  endpoints: `${target} ${json} shell`,
  timeline: `${target} ${reach} ${json}`,
  'timeline --endpoints=a:1': `${target} ${reach} ${json} duration`,
  events: `${target} ${json} since`,
  logs: `${lines} follow`,
  attach: lines,
  dashboard: `${target} color`,
  wait: `${target} ${json} for deadline`,
  'fault list': `${target} ${json} for`,
  'chaos run': `${json} ${remote} seed repeat until-fail fail-fast linger discard-data trial fail-on-warnings accept-warnings etcd etcd-version recovery members procfile formation report junit color`,
  'chaos explore': `${json} ${remote} action prepare settle-within may-lose may-repeat may-remain comes-later require accept only except races for out max-findings jobs shard plan seed fail-on-warnings accept-warnings etcd etcd-version recovery members procfile formation report junit tui color`,
  'chaos init': `${json} from action prepare settle-within may-lose may-repeat may-remain comes-later require accept procfile`,
  'chaos lint': `${json} ${remote} etcd etcd-version recovery members procfile formation`,
  'chaos record': `${target} ${json}`,
  'chaos check': `${json} write-gap consistency allow workload initial to`,
  replay: `${json} basedir color tui`,
  check: `${envFiles} ${json} config formation base-port set-ports portable platform`,
  'check --platform': `${json} basedir platform`,
  'check --portable': `${envFiles} ${json} config base-port portable`,
  'export systemd': `${processes} ${json} app user log force overwrite-edits`,
  'export compose': `${processes.replace(/ (?:client-port|etcd|state-dir)(?= )/g, '')} ${json} app force overwrite-edits image etcd-image snapshot`,
  tour: 'lang color tui output timestamps prefix exit-code',
  env: `${envFiles} ${json} config explain`,
  'env --explain': `${envFiles} ${json} explain config formation base-port set-ports state-dir rpc-port exit-on-error grace color timestamps app user log`,
  mcp: `${target} read-only`,
  config: json,
  version: json,
  completion: '',
  help: '',
};

/** Returns a word that sets the flag to a value that the flag accepts. */
function example(name: string, { value, parse, default: initial }: Flag<unknown>): string {
  const texts = [
    ...(value.type === 'words' ? value.words : []),
    'true',
    '3',
    '3s',
    '1M',
    'web=2',
    '2/5',
    'lost',
    'crash',
  ];
  return `--${name}=${texts.find((text) => parse(text, initial).ok)}`;
}

async function warnings(...argv: string[]): Promise<string[]> {
  const line = await parsed(...argv);
  const found = flagWarnings(line, valuesOf(line.command?.flags ?? {}, line.given));
  return found.filter(({ code }) => code === 'ignored-flag').map(noticeText);
}

describe('a flag', () => {
  it.each(Object.entries(effective))('gets a warning if the flag has no effect on %s', async (form, names) => {
    const quiet: string[] = [];
    const { command } = await parsed(...form.replace('% ', '').split(' '));
    for (const [name, flag] of flags) {
      if (flag.isNameInternal) continue;
      // Commands may give one name different values, as they do with --for.
      const found = await findFlag(commands, command, [], `--${name}`);
      const line = (form.includes('%') ? form : `${form} %`).replace('%', example(name, found?.flag ?? flag));
      if ((await warnings(...line.split(' '))).length === 0) quiet.push(name);
    }
    expect(quiet.sort()).toEqual((names.match(/\S+/g) ?? []).sort());
  });

  it('is named in its warning as the flag was typed, with the command', async () => {
    expect(await warnings('-p', '9000', 'chaos', 'lint', '--no-color', 'x.yaml')).toEqual([
      'hint: -p has no effect on chaos lint',
      'hint: --no-color has no effect on chaos lint',
    ]);
  });
});

describe('help', () => {
  it('names every command, on one screen', async () => {
    const listed = await listCommands(commands);
    const text = overview(await listAllCommands(commands));
    expect(text.trimEnd().split('\n').length).toBeLessThanOrEqual(24);
    expectToFit(text);
    for (const [name] of listed) expect(text).toMatch(new RegExp(`(^ *|Also |, )${name}\\b`, 'm'));
  });

  it('describes each command that the README uses', async () => {
    const text = overview(await listAllCommands(commands));
    const readme = readFileSync(join(import.meta.dirname, '../../README.md'), 'utf8');
    const used = [...readme.matchAll(/(?:^|[`/]|\$ )clusterctl ((?:chaos )?[a-z]+)(?=[ `\n])/gm)].map(
      ([, name]) => name,
    );
    const known = used.filter((name) => all.some(([other]) => other === name));
    expect(known).toContain('timeline');
    for (const name of [...known, 'chaos watch']) expect(text).toMatch(new RegExp(`^  ${name} .* [A-Z][a-z]+ `, 'm'));
  });

  it.each(all)('on %s fits 80 columns, and lists only accepted flags and values', async (name, command) => {
    const text = commandHelp(name, command);
    expect(text).toMatch(new RegExp(`^Usage: clusterctl ${name}`));
    expectToFit(text);
    expect(text).not.toMatch(/--[a-z-]+(?: |\[=)(?:VALUE|TEXT)\b/);
    for (const [spelling, flag] of listedFlags(command.flags)) {
      expect(flag.summary.length).toBeLessThanOrEqual(60);
      for (const word of flag.value.type === 'words' ? flag.value.words : [])
        await parsed(...name.split(' '), `--${spelling}=${word}`);
    }
    // The parser must know where the value of a flag ends before the parser knows the command.
    for (const [long, { standsAlone }] of Object.entries(command.flags))
      expect(flags.get(long)?.standsAlone, long).toBe(standsAlone);
    if (command.subcommands !== undefined || command.ownsFlag !== undefined) return;
    const spellings = Object.entries(command.flags).flatMap(([long, flag]) => [
      long,
      ...(flag.aliases ?? []),
      ...(flag.localAliases ?? []),
    ]);
    expect(spellings).toEqual(expect.arrayContaining(text.match(/(?<=\s--)[a-z-]+/g) ?? []));
  });
});

function expectToFit(text: string): void {
  const lines = text.trimEnd().split('\n');
  for (const line of lines) expect(line.length, line).toBeLessThanOrEqual(80);
}
