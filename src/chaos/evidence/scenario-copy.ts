/** Masks the passwords in the copies of a scenario that are shared, and restores them from the original. Pure. */
import { isPair, isSeq, parseDocument, type Scalar, visit } from 'yaml';
import { err, ok, type Result } from '../../base/result.ts';
import {
  assignment,
  assignmentsIn,
  credentialFieldsIn,
  isSecretName,
  maskEnvFlags,
  maskPasswords,
  passwordsIn,
} from '../../base/text/shown-url.ts';

const mask = '***';
const variable = /^(?:\w+[ :])?\$\{?[A-Z_]\w*\}?$/;

/** A scalar value of a scenario, with its offsets in the text. */
interface Field {
  /** Such as `setup.0.run`. */
  readonly path: string;
  readonly value: string;
  readonly isString: boolean;
  readonly start: number;
  readonly end: number;
}

/** Masks `cluster.auth.password`, credentials in headers, bodies and `env`, and the passwords in URLs and commands. */
export function withoutPasswords(scenario: string): string {
  const replacementOf = (field: Field) => (masked(field) === field.value ? undefined : JSON.stringify(masked(field)));
  return replaceFields(scenario, replacementOf, maskPasswords);
}

export function hasPasswords(scenario: string): boolean {
  return fieldsOf(scenario).some((field) => masked(field) !== field.value);
}

/** Returns what `withoutPasswords` masks. A header's value also comes without its scheme, such as `Bearer`. */
export function scenarioPasswords(scenario: string): readonly string[] {
  return fieldsOf(scenario).flatMap((field) =>
    masked(field) === mask ? [field.value, field.value.replace(/^\w+[ =]/, '')] : secretsIn(field.value),
  );
}

/** Returns the value of a key that is needed before the scenario can be parsed. */
export function earlyValueOf(scenario: string, key: 'passwordsFrom' | 'relativeTo' | 'cwd'): string | undefined {
  if (!scenario.includes(key)) return undefined;
  return fieldsOf(scenario).find(({ path }) => path === key)?.value;
}

/** Reverses `withoutPasswords`. The error has the paths of the masked values that do not match the original. */
export function withPasswords(scenario: string, original: string): Result<string, readonly string[]> {
  const sources = new Map(fieldsOf(original).map((field) => [field.path, field]));
  const missing: string[] = [];
  const restored = replaceFields(scenario, (field) => {
    if (!isMasked(field)) return undefined;
    const source = sources.get(field.path);
    // An earlier release may have masked less of the value.
    if (source === undefined || ![field.value, masked(field)].includes(masked(source)))
      return void missing.push(field.path);
    return source.isString ? JSON.stringify(source.value) : source.value;
  });
  return missing.length === 0 ? ok(restored) : err(missing);
}

function masked({ path, value }: Field): string {
  const [, name = ''] = /\.(?:headers|body|env)\.(.*)/.exec(path) ?? [];
  const isSecret = path === 'cluster.auth.password' || (isSecretName(name) && !variable.test(value));
  if (isSecret) return mask;
  return maskPasswords(maskEnvFlags(value)).replace(assignment, (text, key: string, equals: string) =>
    isSecretName(key) && !text.includes(mask) ? key + equals + mask : text,
  );
}

function secretsIn(command: string): readonly string[] {
  const assigned = Object.entries(assignmentsIn(command)).flatMap(([name, value = '']) =>
    isSecretName(name) ? value : credentialFieldsIn(value),
  );
  return [...new Set([...passwordsIn(command), ...assigned])];
}

/** Asterisks count only in the place of a password, and not in `echo '***'`. */
function isMasked(field: Field): boolean {
  return (
    field.value.includes(mask) &&
    ['x', 'x=x', 'x'.repeat(32), `'{"token":"x"}'`].some((secret) =>
      masked({ ...field, value: field.value.replaceAll(mask, secret) }).includes(mask),
    )
  );
}

function fieldsOf(scenario: string): readonly Field[] {
  const fields: Field[] = [];
  visit(parseDocument(scenario), {
    Scalar(role, scalar: Scalar, ancestors) {
      const { value, source = '', range } = scalar;
      if (role === 'key' || value === null || range == null) return;
      const keys = ancestors.flatMap((node, at) => {
        if (isSeq(node)) return String(node.items.indexOf(ancestors[at + 1] ?? scalar));
        return isPair(node) ? String(node.key) : [];
      });
      const [start, end] = range;
      fields.push({ path: keys.join('.'), value: source, isString: typeof value === 'string', start, end });
    },
  });
  return fields;
}

/** Keeps the line numbers, to which results refer. `mapRest` gets the text between the values, such as comments. */
function replaceFields(
  scenario: string,
  replacementOf: (field: Field) => string | undefined,
  mapRest = (text: string) => text,
): string {
  let [result, position] = ['', 0];
  for (const field of fieldsOf(scenario)) {
    const written = scenario.slice(field.start, field.end);
    const replacement = replacementOf(field);
    result += mapRest(scenario.slice(position, field.start));
    result += replacement === undefined ? written : replacement + (written.match(/\n */g) ?? []).join('');
    position = field.end;
  }
  return result + mapRest(scenario.slice(position));
}
