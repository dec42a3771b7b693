/** Generates docs/reference/generated from the declarations and schemas. `npm run reference` rewrites the pages. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { qualifierCodes, rowOf } from '../../src/base/notices/qualifier.ts';
import { shellWords } from '../../src/base/shell/shell-word.ts';
import { checkNames, type Timing, timingOf } from '../../src/chaos/runner/faults/check-timing.ts';
import { scenarioJsonSchema } from '../../src/chaos/scenario/parse.ts';
import { listAllCommands, listCommands } from '../../src/cli/command-line/command.ts';
import { verbHelp } from '../../src/cli/command-line/fault-help.ts';
import { commandHelp } from '../../src/cli/command-line/help.ts';
import { variableSections } from '../../src/cli/command-line/variable-table.ts';
import { commands } from '../../src/cli/command-table.ts';
import { parseFault } from '../../src/faults/planning/parse.ts';
import { faultVerbs } from '../../src/faults/table.ts';
import { configJsonSchema } from '../../src/supervisor/config/parse.ts';
import { commandSections, helpSection } from './help-sections.ts';
import { keyTables } from './key-tables.ts';

const root = join(import.meta.dirname, '../..');
const commandHelps = await Promise.all(
  (await listAllCommands(commands)).map(
    async ([name, command]) =>
      [name, commandHelp(name, command, await listCommands((await command.subcommands?.()) ?? {}))] as const,
  ),
);

function ruleText(timing: Timing): string {
  if (timing.rule === 'none') return `not timed: ${timing.reason}`;
  if (timing.rule === 'until-heal') return `counts only what happens before the heal; a miss is ${timing.otherwise}`;
  if (timing.rule === 'gap')
    return `a heal waits for ${timing.missing}; under \`for\`, the check's line says if no failover was tested`;
  const code = timing.mayBeLong ? 'outlasted-fault' : 'passed-after-fault';
  const exception = timing.sparesNamedMember ? ', unless the fault hit a member that the check names' : '';
  return `\`${code}\` if it succeeded only after a timed fault${exception}`;
}

function codeRow(code: (typeof qualifierCodes)[number]): string {
  const { level, meaning, remedy, isHarmful, isWarningOutsideTests } = rowOf(code);
  const marks = [isHarmful && 'harmful', isWarningOutsideTests && 'outside tests a warning'];
  const row = `| \`${code}\` | ${[level, ...marks.filter(Boolean)].join(', ')} | ${meaning} | ${remedy} |`;
  // The links of the declarations are relative to docs/reference.
  return row.replaceAll('](#', '](verdicts.md#').replaceAll('](', '](../');
}

const pages = {
  'codes.md': [
    '# Blockers, warnings and hints',
    '[Verdicts](../verdicts.md#warnings) says what each level does.',
    ['| code | level | meaning | remedy |', '|---|---|---|---|', ...qualifierCodes.map(codeRow)].join('\n'),
  ],
  'flags.md': [
    '# Commands and flags',
    '`clusterctl help COMMAND` prints these texts. [Commands](../commands.md) has the rules that all commands share.',
    ...commandSections(commandHelps),
  ],
  'fault-flags.md': [
    '# Faults and their flags',
    '`clusterctl help fault VERB` prints these texts. [Faults](../faults.md) says what each fault requires and guarantees.',
    ...faultVerbs.map((verb) => helpSection(verb, verbHelp(verb) ?? '')),
  ],
  'setting-keys.md': [
    '# Keys of clusterctl.yaml',
    '[Settings](../settings.md) explains them.',
    keyTables(configJsonSchema()),
  ],
  'scenario-keys.md': [
    '# Keys of scenarios',
    '[The guide](../../guides/chaos.md) shows how to write a scenario.',
    keyTables(scenarioJsonSchema(), 'steps'),
  ],
  'check-timing.md': [
    '# How each check relates to its fault',
    '[Verdicts](../verdicts.md#a-check-counts-only-under-its-fault) explains the warnings. A row that begins with `wait` is a state of `wait`, `member` is a wait for the state of one member, `during` is the block of a library, and a single word is the `kind` of a check.',
    [
      '| check | rule |',
      '|---|---|',
      ...[...Map.groupBy(checkNames, (name) => ruleText(timingOf(name)))].map(
        ([text, names]) => `| ${names.map((name) => `\`${name}\``).join(', ')} | ${text} |`,
      ),
    ].join('\n'),
  ],
  'variables.md': [
    '# Environment variables',
    ...variableSections.map(({ title, rows }) =>
      [
        `## ${title}`,
        '| variable | meaning |',
        '|---|---|',
        ...rows.map(([name, text]) => `| \`${name}\` | ${text} |`),
      ].join('\n'),
    ),
  ],
};

function expectUpToDate(file: string, text: string): void {
  if (process.env['UPDATE_GOLDEN'] === '1') writeFileSync(file, text);
  expect(readFileSync(file, 'utf8'), 'run npm run reference').toBe(text);
  expect(text.split('\n').filter((line) => line.endsWith('|  |'))).toEqual([]);
}

it.each(Object.entries(pages))('%s is up to date, and describes every row', (name, parts) => {
  const text = `${parts.join('\n\n')}\n\n<!-- Generated by \`npm run reference\`. Do not edit. -->\n`;
  expectUpToDate(join(root, 'docs/reference/generated', name), text);
});

it.each(faultVerbs)('the example of fault %s is valid', (verb) => {
  const [, example = ''] = /^Example: clusterctl fault (.*)/m.exec(verbHelp(verb) ?? '') ?? [];
  expect(parseFault(shellWords(example) ?? [])).toMatchObject({ ok: true, value: { type: verb } });
});

it('lists every variable that is not private to the programs of clusterctl', () => {
  const internal =
    /^CLUSTERCTL_(?:ADMIN_SOCKET|DETACHED|DUMPS|ETCDCTL_CALL|GUARD|GUARD_CALLER|GUARD_COPIES|GUARD_PROGRAMS|IGNORED_SIGNALS|NODE_EXTRA_CA_CERTS|PIPED_FILES|SAVED_NODE_OPTIONS|STOP_EARLY_FILE|VERSION|WRITE_CODE_CACHE)$/;
  const listed = variableSections.flatMap(({ rows }) =>
    rows.map(([name]) => new RegExp(`^${name.replace('<NAME>', '.*')}$`)),
  );
  const used = readdirSync(join(root, 'src'), { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.ts'))
    .flatMap((file) => readFileSync(join(root, 'src', file), 'utf8').match(/CLUSTERCTL_[A-Z_]+/g) ?? []);
  expect([...new Set(used)].filter((name) => ![internal, ...listed].some((pattern) => pattern.test(name)))).toEqual([]);
});
