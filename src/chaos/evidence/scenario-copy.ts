/** The copy of a scenario in its evidence, which CI systems upload. Pure. */
import { isScalar, parseDocument } from 'yaml';
import { maskPasswords } from '../../base/shown-url.ts';

/** Masks `cluster.auth.password` and the passwords in URLs and commands. */
export function withoutPasswords(scenario: string): string {
  const password = parseDocument(scenario).getIn(['cluster', 'auth', 'password'], true);
  if (!isScalar(password) || password.range == null) return maskPasswords(scenario);
  const [start, end] = password.range;
  const newlines = scenario.slice(start, end).replace(/[^\n]/g, '');
  return maskPasswords(`${scenario.slice(0, start)}"***"${newlines}${scenario.slice(end)}`);
}
