import { expect, it } from 'vitest';
import { parseScenario } from '../../../src/chaos/scenario/parse.ts';

it.each([
  ['', 'kill: leader', 'fault: kill leader'],
  ['', 'sleep: 2s', 'wait: 2s'],
  ['', 'sleep: 2', 'wait: 2s'],
  ['', 'pause: 2s', 'wait: 2s'],
  ['', 'heal: all', 'fault: heal --all'],
  ['fault: kill leader,', 'duration: 5s', 'for: 5s'],
  ['wait: new-leader,', 'timeout: 5s', 'within: 5s'],
])('the step { %s %s } is refused with the line %s, which is valid', (rest, wrong, right) => {
  for (const around of ['steps: [STEP]', 'steps: [{ repeat: 2, do: [STEP] }]']) {
    const parsed = (line: string) => parseScenario('s.yaml', around.replace('STEP', `{ ${rest} ${line} }`));
    expect(parsed(wrong)).toMatchObject({ error: [{ hint: `write ${right}` }] });
    expect(parsed(right).ok).toBe(true);
  }
});

it.each([
  ['```yaml\nsteps: [{ wait: 1s }]\n```\n', 1],
  ['steps:\n  - wait: 1s\n```\n', 3],
])('the file %j is told about its Markdown fence on line %i', (text, line) => {
  expect(parseScenario('s.yaml', text)).toMatchObject({ error: [{ line, message: 'a Markdown fence is not YAML' }] });
});

it.each([
  ['partition: leader', /^write it after fault:, as in fault: partition --/],
  ['kill: [etcd1, etcd2]', /^write it after fault:, as in/],
  ['fault: restart leader, duration: 2s', /^remove it/],
  ['wait: 2s, timeout: 2s', /^remove it/],
])('the step { %s } gets no line that lint would refuse, but %s', (step, hint) => {
  expect(parseScenario('s.yaml', `steps: [{ ${step} }]`)).toMatchObject({
    error: [{ hint: expect.stringMatching(hint) }],
  });
});
