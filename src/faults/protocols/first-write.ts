/**
 * Notices whether a caller sends writes to a database. A request that runs stored code counts as a write, because the
 * relay cannot see into that code. Pure.
 */
import type { LinkProtocol } from '../../supervisor/observe/model.ts';
import { FrameReader } from './frame-reader.ts';
import { command, headerBytes as mysqlHeaderBytes, packetReader } from './mysql/packets.ts';
import { headerBytes, messageAt } from './postgres/messages.ts';
import { isRefusedByReplica, scriptCommands } from './redis/replica-commands.ts';
import { RespReader } from './redis/resp.ts';
import { storedFunctionIn } from './sql/functions.ts';
import { type Dialect, is, type Tokens, tokenize } from './sql/tokens.ts';
import { inspectedBytesMax, UnreadableError } from './write-reader.ts';

/** Takes the caller's chunks from the first chunk on, and returns whether a request in this chunk writes. */
export type WriteDetector = (chunk: Buffer) => boolean;

const writeVerbs = ['insert', 'update', 'delete', 'merge', 'replace', 'truncate', 'call', 'do'];

/** Returns null for a protocol whose requests cannot be read. */
export function writeDetectorFor(protocol: LinkProtocol): WriteDetector | null {
  if (protocol === 'postgres') return postgresDetector();
  if (protocol === 'mysql') return mysqlDetector();
  return protocol === 'redis' ? redisDetector() : null;
}

function postgresDetector(): WriteDetector {
  const frames = new FrameReader((bytes, start) => {
    const message = messageAt(bytes, start);
    if (typeof message === 'string') return message;
    return { bytes: message.bytes, headBytes: 'QP'.includes(message.type) ? inspectedBytesMax : 0 };
  });
  return (chunk) =>
    frames.read(chunk).some(({ head }) => {
      const [first = '', second = ''] = head.toString('latin1', headerBytes).split('\0', 2);
      return hasWrite(head.toString('latin1', 0, 1) === 'Q' ? first : second, 'postgres');
    });
}

function mysqlDetector(): WriteDetector {
  const packetsOf = packetReader(inspectedBytesMax);
  return (chunk) =>
    packetsOf(chunk).some(({ head }) => {
      const [sequence, code] = [head[mysqlHeaderBytes - 1], head[mysqlHeaderBytes]];
      const hasSql = sequence === 0 && (code === command.query || code === command.prepare);
      return hasSql && hasWrite(head.toString('latin1', mysqlHeaderBytes + 1), 'mysql');
    });
}

function redisDetector(): WriteDetector {
  let requests: RespReader | null = new RespReader('requests');
  return (chunk) => {
    try {
      return (requests?.read(chunk) ?? []).some(({ items }) => {
        const [name = '', subcommand = ''] = items.slice(0, 2).map(({ text }) => text.toLowerCase());
        return scriptCommands.has(name) || isRefusedByReplica(name, subcommand);
      });
    } catch (error) {
      if (!(error instanceof UnreadableError)) throw error;
      requests = null;
      return false;
    }
  };
}

/** A change of the schema does not count: a program that only reads may still run its migrations. */
function hasWrite(sql: string, dialect: Dialect): boolean {
  return tokenize(sql, dialect).some((tokens) => {
    const [verb] = tokens;
    if (is(verb, ...writeVerbs)) return true;
    if (is(verb, 'copy')) return tokens.some((token) => token.depth === 0 && is(token, 'from'));
    if (!is(verb, 'select', 'with', 'prepare')) return false;
    return hasNestedWrite(tokens) || storedFunctionIn(tokens, dialect) !== undefined;
  });
}

/**
 * Finds a write in a common table expression or behind such an expression, and `for update`, which a standby refuses
 * too.
 */
function hasNestedWrite(tokens: Tokens): boolean {
  return tokens.some(
    (token, at) => is(token, 'insert', 'update', 'delete', 'merge') && is(tokens[at - 1], '(', ')', 'as', 'for', 'key'),
  );
}
