/** The copy of a scenario in its evidence, which CI systems upload. Pure. */
import { isPair, isScalar, parseDocument, visit } from 'yaml';
import { maskPasswords } from '../../base/shown-url.ts';

const secretPath =
  /^cluster\.auth\.password$|\.(?:headers|body)\..*(?:authorization|cookie|passw|secret|token|api.?key)/i;
const variable = /^(?:\w+ )?\$\{?[A-Z_]\w*\}?$/;

/** Masks `cluster.auth.password`, credentials in headers and bodies, and the passwords in URLs and commands. */
export function withoutPasswords(scenario: string): string {
  let [masked, position] = ['', 0];
  visit(parseDocument(scenario), {
    Pair(_index, pair, ancestors) {
      const { value } = pair;
      const path = [...ancestors, pair].flatMap((node) => (isPair(node) ? String(node.key) : []));
      if (!isScalar(value) || value.range == null || !secretPath.test(path.join('.'))) return;
      if (path[0] !== 'cluster' && variable.test(String(value.value))) return;
      const [start, end] = value.range;
      masked += `${scenario.slice(position, start)}"***"${scenario.slice(start, end).replace(/[^\n]/g, '')}`;
      position = end;
    },
  });
  return maskPasswords(masked + scenario.slice(position));
}
