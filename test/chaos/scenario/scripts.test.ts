/** The lint of shell scripts and patterns that can pass without meaning. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { parseShell } from '../../../src/base/shell/shell-syntax.ts';
import { parseScenario } from '../../../src/chaos/scenario/parse.ts';
import { slashComplaints } from '../../../src/chaos/scenario/parse-probes.ts';
import type { Scenario } from '../../../src/chaos/scenario/scenario.ts';
import { scriptComplaints, withErrexitAdvice } from '../../../src/chaos/scenario/scripts.ts';

function scenarioOf(keys: object): Scenario {
  const parsed = parseScenario('a.yaml', JSON.stringify(keys));
  if (!parsed.ok) throw new Error(parsed.error[0]?.message);
  return parsed.value;
}

function messagesOf(run: string): readonly string[] {
  const scenario = scenarioOf({ steps: [{ run }] });
  return [...scriptComplaints(scenario)].map(({ message }) => message);
}

describe('a script', () => {
  it.each([
    ['! check\necho done', 1],
    ['if a; then\n ! check\nfi\nb', 2],
    ['for k in a b; do\n ! check $k\ndone', 2],
    ['f() {\n ! check\n b\n}\nf', 2],
    ['[[ $a == 1 && $b == 2 ]]\necho done', 1],
    ['set -o errexit\n(( a == 2 ))\necho done', 2],
    ['# set +e\nif a; then\n [[ -n $b ]]\n c\nfi', 3],
    ["cat <<-'E' || exit\n\tit's\n\tE\n! check\necho done", 4],
    ['check | tee log', 1],
    ['./audit | tail -n 5', 1],
    ['a\nif check 2>&1 | /bin/cat; then b; fi', 2],
    ['check | tee log && b', 1],
    ['check\ncode=$?', 2],
    ['a | b; echo "it\'s $?, isn\'t it"', 1],
    ['a\nif [ $? = 1 ]; then exit 75; fi', 2],
    ['for k in a b; do\n check\n n=$((n + $?))\ndone', 3],
  ])('%j is refused for line %i', (script, line) => {
    expect(messagesOf(script)).toEqual([expect.stringContaining(`line ${line} of`)]);
    expect(messagesOf(`set +e; ${script.replace('# ', '')}`)).toEqual([]);
  });

  it.each([
    ['a; b', true],
    ['a && b', false],
    ['set +o errexit; a; b', false],
  ])('%j names set +e when it fails: %s', (script, isNamed) => {
    expect(withErrexitAdvice('lost', script).includes('set +e')).toBe(isNamed);
  });

  it.each(['client &', 'client > log 2>&1 &\nsleep 1', '(client &)', 'set -e; a & wait; b &', 'a & clusterctl wait'])(
    '%j is refused for its background command',
    (script) => expect(messagesOf(script)).toEqual([expect.stringContaining('background command in line 1')]),
  );

  it.each([
    'set -eu\na\nb',
    'set -o errexit; a; b',
    'set +e\na\nb',
    'set +e\n[[ -n $a ]]\nb',
    'echo seeding >&2; sleep 1; check',
    'while ! check; do echo waiting; sleep 1; done',
    'for k in a b; do check $k || exit 1; echo ok; done',
    'set -e\n[[ -n $a ]] || exit 1\nif (( a > 1 )); then b; fi\n[[ -n $c ]]',
    'set -e\nf() { ! a; }\nf\n(! b)\nif c; then ! d; fi',
    'check\necho done',
    'check | tee log | grep -q ok',
    'check | tail -n 1 | grep -q ok',
    'test "$(check | tail -n 1)" = ok',
    'cat log | check',
    '! a; test $? = 0',
    'a && b; test $? = 1',
    'a || code=$?',
    'a; trap \'echo $?\' EXIT; b; echo \\$? "$(c || echo $?)"',
    '{ a; echo $?; } || b',
    'if a; test $? = 1; then b; fi',
    'set -e\n! a || exit 1\n! b',
    'for k in a b; do check $k || exit 1; done',
    'a || { echo down; exit 75; }\nb',
    'a && exit 1\nb',
    'export A=1\nB=$((1 << 2))\na',
    'curl \\\n  --fail "http://a/?b&c" 2>&1',
    'a &&\n  b | # why; not\n  c;\n\n# the end',
    "node -e '\na();\nb() & 1\n'",
    'test "$(a; echo ")")" = "`b; c`"',
    'find . -exec a {} \\; -print',
    'psql <<E\na;\nb &\nE\n',
    'if a\nthen\n b\nelif c; then d\nelse\n e\nfi',
    'until a; do\n echo waiting\n sleep 1\ndone',
    'case $a in\n a|b) c;;\n (*) d\nesac',
    'f() {\n a\n}\nf',
    'a & b & wait',
    'set -e; server & check; kill $!; wait',
    'server & kill $!; wait',
    "trap 'kill $!' EXIT\nserver &\ncheck",
  ])('%j is accepted', (script) => expect(messagesOf(script)).toEqual([]));

  it('is refused in every place where its exit code counts', () => {
    const exec = 'a | tee log';
    const scenario = scenarioOf({
      run: { command: exec, ready: { exec } },
      setup: [{ run: exec }],
      steps: [{ do: [{ etcdctl: `get k | ${exec}`, expect: { exec } }] }],
      probes: { audit: { exec } },
      actions: { order: { exec, prepare: exec } },
      expect: { exec },
    });
    expect(
      scriptComplaints(scenario)
        .map(({ path }) => path.join('.'))
        .sort(),
    ).toEqual([
      'actions.order.exec',
      'actions.order.prepare',
      'expect.exec',
      'probes.audit.exec',
      'setup.0.run',
      'steps.0.do.0.etcdctl',
      'steps.0.do.0.expect.exec',
    ]);
  });

  it('with invalid syntax or deep nesting is parsed without an exception', async () => {
    const token = fc.constantFrom(
      ...' \n;&|(){}\'"`\\#!a',
      '$(',
      '${',
      '<<',
      'if ',
      'case ',
      ' in ',
      'for ',
      'do ',
      'f()',
    );
    await fc.assert(
      fc.property(fc.array(token, { size: 'medium' }), (tokens) => Array.isArray(parseShell(tokens.join('')))),
    );
    for (const opening of ['(', '$(', '"${']) expect(parseShell(opening.repeat(20_000))).toHaveLength(1);
  });
});

it.each([
  ['put a 1\nput b 2', 1],
  ['get a; true', 1],
  ['get a && b | c\ntrue', 1],
  ['txn <<E\n\nput a 1\n\nE\nget a', 1],
  ['txn <<E\n\nput a 1\n\nE\n', 0],
  ['put a "1;\n2";', 0],
  ['get a > value && grep -q b value || true', 0],
  ['get a | grep b; test -e c', 0],
])('the etcdctl step %j gets %i errors', (etcdctl, count) => {
  expect(scriptComplaints(scenarioOf({ steps: [{ etcdctl }] }))).toHaveLength(count);
});

it.each([
  ['/panic/', 1],
  ['/panic/i', 1],
  ['\\/admin/', 0],
  ['/var/log', 0],
  ['panic', 0],
])('never: %s gets %i errors about slashes', (never, count) => {
  expect([...slashComplaints(scenarioOf({ probes: { calm: { never } } }).probes)]).toHaveLength(count);
});

it('no shipped scenario gets an error about a script or a pattern', () => {
  const folder = join(import.meta.dirname, '../../../examples');
  const scenarios = readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.yaml'))
    .map((file) => parseScenario(file, readFileSync(join(folder, file), 'utf8')))
    .flatMap((parsed) => (parsed.ok ? parsed.value : []));
  expect(scenarios.length).toBeGreaterThan(30);
  expect(
    scenarios.flatMap((one) => one.problemsOf([...scriptComplaints(one), ...slashComplaints(one.probes)])),
  ).toEqual([]);
});
