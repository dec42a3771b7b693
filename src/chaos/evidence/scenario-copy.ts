/** The copy of a scenario in its evidence, which CI systems upload. Pure. */
import { isScalar, parseDocument } from 'yaml';
import { maskUrlPasswords } from '../../base/shown-url.ts';

/** Masks `cluster.auth.password` and the passwords in URLs. */
export function withoutPasswords(scenario: string): string {
  const password = parseDocument(scenario).getIn(['cluster', 'auth', 'password'], true);
  if (!isScalar(password) || password.range == null) return maskUrlPasswords(scenario);
  const [start, end] = password.range;
  const newlines = scenario.slice(start, end).replace(/[^\n]/g, '');
  return maskUrlPasswords(`${scenario.slice(0, start)}"***"${newlines}${scenario.slice(end)}`);
}
