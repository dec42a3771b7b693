import { describe, expect, it } from 'vitest';
import { hasPasswords, withoutPasswords } from '../../../../src/chaos/evidence/scenario-copy.ts';
import { atomicComplaints } from '../../../../src/chaos/runner/lint/atomic-actions.ts';
import { mergedAnswers } from '../../../../src/chaos/scenario/answers.ts';
import { scenarioOfCommands } from '../../../../src/chaos/scenario/from-commands.ts';
import { scenarioOf } from '../../phases/faults/shop.ts';

const textOf = (command: string) =>
  scenarioOfCommands(
    { commands: [command], prepare: null, settleWithinMs: null, answers: mergedAnswers() },
    { procfile: 'Procfile' },
  );

function complaintsOf(command: string): string {
  const scope = { participants: [], variables: [], chosenPorts: ['CLUSTERCTL_PORT_WEB'], variablesIn: () => [] };
  const complaints = atomicComplaints(scenarioOf(textOf(command)), scope, { CLUSTERCTL_OWN: '1' });
  return [...complaints].map(({ message }) => message).join();
}

describe('the command of an atomic action', () => {
  it.each([
    'curl -sSf localhost:$CLUSTERCTL_PORT_WEB/$CLUSTERCTL_ACTION_ID',
    'curl url --fail-with-body',
    'curl url | grep -q ok',
    'curl url|grep -q ok',
    'test "$(curl -w %{http_code} url)" = 201',
    `./order $CLUSTERCTL_OWN \${CLUSTERCTL_OTHER:-1}`,
  ])('is accepted as %s', (command) => expect(complaintsOf(command)).toBe(''));

  it.each([
    ['curl -s url -dfoo', 'without -f'],
    ['curl -f login && curl url -H "A: b; c|d"', 'without -f'],
    ['curl -f localhost:$CLUSTERCTL_PORT_WEBB', '$CLUSTERCTL_PORT_WEBB is not set'],
    ['curl -f localhost:/orders', 'empty port'],
  ])('is refused as %s', (command, problem) => expect(complaintsOf(command)).toContain(problem));

  it.each(['X-Api-Key: s3cret', 'Authorization: Token s3cret', 'Cookie: id=s3cret'])(
    'is shared without the value of the header %s',
    (header) => expect(withoutPasswords(textOf(`curl -f -H '${header}' url`))).not.toContain('s3cret'),
  );

  it.each(['X-Api-Key: $KEY', 'Authorization: Bearer $KEY', 'Cookie: id=$KEY', 'Idempotency-Key: 1'])(
    'is shared with the header %s',
    (header) => expect(hasPasswords(textOf(`curl -f -H "${header}" url`))).toBe(false),
  );
});
