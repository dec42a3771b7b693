/** Reads --log-rotation-config-json, whose keys are those of Go's package lumberjack. Pure. */
import { err, ok, type Result } from '../../base/result.ts';
import { JsonSyntax } from '../../etcd/proto/json-syntax.ts';

export interface RotationConfig {
  /** A file is put aside before it would grow beyond this. */
  readonly bytesMax: number;
  /** Older files are deleted. 0 keeps them. */
  readonly ageDaysMax: number;
  /** Only so many of the newest files are kept. 0 keeps all. */
  readonly backupsMax: number;
  /** Whether the names of old files have the local time, instead of UTC. */
  readonly isLocalTime: boolean;
  readonly isCompressed: boolean;
}

const defaultMegabytes = 100;
/** The Go type of each key. etcd replaces `filename` with the file of --log-outputs. */
const goTypes = new Map([
  ['filename', 'string'],
  ['maxsize', 'int'],
  ['maxage', 'int'],
  ['maxbackups', 'int'],
  ['localtime', 'bool'],
  ['compress', 'bool'],
]);

/** As in Go, keys may be in any case, and unknown keys and null values are skipped. Errors are in etcd's words. */
export function parseRotation(json: string): Result<RotationConfig, string> {
  const malformed = syntaxProblem(json);
  if (malformed !== null) return err(`improperly formatted log rotation config: ${malformed}`);
  const mismatch = (text: string) => err(`invalid log rotation config: json: cannot unmarshal ${text}`);
  const kind = kindOf(json.trim());
  if (kind !== 'object' && kind !== 'null') return mismatch(`${kind} into Go value of type embed.logRotationConfig`);
  const values = new Map<string, string>();
  for (const [key, value] of fieldsOf(json)) {
    const type = goTypes.get(key);
    if (type === undefined || value === 'null') continue;
    const found = type === 'int' && kindOf(value) === 'number' ? intKindOf(value) : kindOf(value);
    if (found !== type)
      return mismatch(`${found} into Go struct field logRotationConfig.Logger.${key} of type ${type}`);
    values.set(key, value);
  }
  const limit = (key: string) => Math.max(0, Number(values.get(key) ?? 0));
  return ok({
    bytesMax: (limit('maxsize') || defaultMegabytes) * 1024 * 1024,
    ageDaysMax: limit('maxage'),
    backupsMax: limit('maxbackups'),
    isLocalTime: values.get('localtime') === 'true',
    isCompressed: values.get('compress') === 'true',
  });
}

function syntaxProblem(json: string): string | null {
  const syntax = new JsonSyntax();
  const bytes = Buffer.from(`${json} `); // the space ends a number
  const end = syntax.check(bytes, 0, bytes.length);
  if (end < 0) return syntax.error ?? 'unexpected end of JSON input';
  const [extra] = /[^ \t\r\n]/.exec(bytes.toString('latin1', end)) ?? [];
  return extra === undefined ? null : `invalid character '${extra}' after top-level value`;
}

/** Returns the keys of a valid object in lower case, each with the first token of its value. JSON.parse would read 1.0 as an integer. */
function fieldsOf(json: string): readonly (readonly [key: string, value: string])[] {
  const tokens = json.match(/"(?:[^"\\]|\\.)*"|[[\]{}:]|[^\s,[\]{}:]+/gs) ?? [];
  let depth = 0;
  return tokens.flatMap((token, at) => {
    if (token === '{' || token === '[') depth++;
    else if (token === '}' || token === ']') depth--;
    if (token !== ':' || depth > 1) return [];
    return [[String(JSON.parse(tokens[at - 1] ?? '')).toLowerCase(), tokens[at + 1] ?? '']];
  });
}

const kinds: Readonly<Record<string, string>> = {
  '{': 'object',
  '[': 'array',
  '"': 'string',
  t: 'bool',
  f: 'bool',
  n: 'null',
};

/** Returns Go's word for the JSON value with which the text begins. */
function kindOf(text: string): string {
  return kinds[text.charAt(0)] ?? 'number';
}

function intKindOf(number: string): string {
  return /^-?\d+$/.test(number) && BigInt.asIntN(64, BigInt(number)) === BigInt(number) ? 'int' : `number ${number}`;
}
