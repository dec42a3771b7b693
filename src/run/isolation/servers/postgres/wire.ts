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

/** What a statement needs of the list of databases. */
export interface DatabaseUse {
  /** The database that it copies, which must have its data by then. */
  readonly template: string | null;
  readonly mayRename: boolean;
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

const identifier = String.raw`"(?:[^"]|"")+"|'[^']+'|[\w$\u0080-\uffff]+`;
const tokens = new RegExp(String.raw`--[^\n]*|/\*[^]*?(?:\*/|$)|(${identifier})`, 'g');

/** Returns null unless the SQL may read or change the list of databases. CREATE DATABASE stands alone, and never in a function. */
export function databaseUse(sql: string): DatabaseUse | null {
  if (!/\b(?:pg_)?database\b/i.test(sql)) return null;
  const [verb = '', noun = '', , ...options] = [...sql.matchAll(tokens)].flatMap(([, word]) => word ?? []);
  const at = /^create database$/i.test(`${verb} ${noun}`) ? options.findIndex((word) => /^template$/i.test(word)) : -1;
  const template = at < 0 ? undefined : options[at + 1];
  return { template: template === undefined ? null : unquoted(template), mayRename: /\brename\b/i.test(sql) };
}

function unquoted(name: string): string {
  return /^["']/.test(name)
    ? name.slice(1, -1).replaceAll('""', '"')
    : name.replace(/[A-Z]/g, (letter) => letter.toLowerCase());
}
