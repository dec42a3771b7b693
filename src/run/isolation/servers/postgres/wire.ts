/** The messages with which a connection to PostgreSQL begins, and the statements about whole databases. Pure. */

export const requestCodes = { cancel: 80_877_102, ssl: 80_877_103, gss: 80_877_104 } as const;
export const sslRequest = message('', int32(requestCodes.ssl));
export const authenticationCodes = { ok: 0, password: 3 } as const;

/** It is neither a setting nor a value. So development refuses a login that has it in either place, whereas the frontend removes it. */
export const guardWord = 'clusterctl_test_must_use_pghost_and_pgport';
export const guardOption = `-c ${guardWord}=on`;

export interface Startup {
  readonly user: string;
  readonly database: string;
  /** The message for the private server. */
  readonly bytes: Buffer;
}

export interface ServerError {
  /** The SQLSTATE. */
  readonly code: string;
  readonly message: string;
}

/** What a query does to whole databases. */
export interface DatabaseUse {
  /** It alters them, grants rights on them, or takes them as a template. */
  readonly used: readonly string[];
  /** Also the new name of a renamed one. */
  readonly created: string | null;
  readonly dropped: string | null;
}

export function int32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value);
  return bytes;
}

/** The first message of a connection has no type. */
export function message(type: string, body: Buffer | string): Buffer {
  return Buffer.concat([Buffer.from(type), int32(Buffer.byteLength(body) + 4), Buffer.from(body)]);
}

export function fatalError({ code, message: text }: ServerError): Buffer {
  return message('E', `SFATAL\0VFATAL\0C${code}\0M${text.replaceAll('\0', '')}\0\0`);
}

/** `body` begins with the version of the protocol. */
export function parseStartup(body: Buffer): Startup {
  const pairs = [...body.toString('latin1', 4).matchAll(/([^\0]+)\0([^\0]*)\0/g)];
  const fields = new Map(pairs.flatMap(([, name = '', value = '']) => (value === guardWord ? [] : [[name, value]])));
  const text = (name: string): string => Buffer.from(fields.get(name) ?? '', 'latin1').toString();
  const options = fields.get('options');
  if (options !== undefined) fields.set('options', options.replaceAll(guardOption, ''));
  const rest = Buffer.from(`${[...fields].flat().join('\0')}\0\0`, 'latin1');
  const bytes = message('', Buffer.concat([body.subarray(0, 4), rest]));
  return { user: text('user'), database: text('database') || text('user'), bytes };
}

const gap = String.raw`(?:\s|--[^\n]*\n|/\*(?:(?!\*/)[^])*\*/)`;
const identifier = String.raw`"(?:[^"]|"")+"|'[^']+'|[\w$\u0080-\uffff]+`;
/** CREATE and DROP DATABASE must stand alone, whereas the others may follow any statement. */
const createOrDrop = new RegExp(
  `^${gap}*(create|drop)${gap}+database${gap}*(?:if${gap}+exists${gap}*)?(${identifier})(?:[^]*?\\btemplate\\b\\s*=?\\s*(${identifier}))?`,
  'i',
);
const alterOrGrant = new RegExp(
  String.raw`\b(?:alter|on|in)\s+database\b\s*((?:(?:${identifier})\s*,\s*)*(?:${identifier}))(?:\s*rename\s+to\b\s*(${identifier}))?`,
  'gi',
);

/** Returns null unless the query may read or change the list of databases. */
export function databaseUse(sql: string): DatabaseUse | null {
  if (!/\b(?:pg_)?database\b/i.test(sql)) return null;
  const [, verb, name, template] = createOrDrop.exec(sql) ?? [];
  if (name !== undefined)
    return verb?.toLowerCase() === 'drop'
      ? { used: [], created: null, dropped: unquoted(name) }
      : { used: template === undefined ? [] : [unquoted(template)], created: unquoted(name), dropped: null };
  const clauses = [...sql.matchAll(alterOrGrant)];
  const [newName] = clauses.flatMap(([, , renamed]) => renamed ?? []);
  return {
    used: clauses.flatMap(([, names = '']) => names.match(new RegExp(identifier, 'g')) ?? []).map(unquoted),
    created: newName === undefined ? null : unquoted(newName),
    dropped: null,
  };
}

function unquoted(name: string): string {
  return /^["']/.test(name)
    ? name.slice(1, -1).replaceAll('""', '"')
    : name.replace(/[A-Z]/g, (letter) => letter.toLowerCase());
}
