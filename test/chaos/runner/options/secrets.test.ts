import { expect, it } from 'vitest';
import { redactorOf } from '../../../../src/chaos/runner/options/secrets.ts';
import { scenarioOf } from '../../phases/faults/shop.ts';

it('masks one key of a list, and a credential in a JSON variable', () => {
  const env = {
    API_KEYS: 'first-key-123,second-key-123',
    APP: '{"client_secret": "third-key-123", "type": "service_account"}',
  };
  const text = JSON.stringify({ run: { command: './shop', env } });
  const redactor = redactorOf({ file: 'a.yaml', text, scenario: scenarioOf(text) }, null);
  expect(redactor.text('second-key-123 third-key-123 service_account')).toBe('*** *** service_account');
});
