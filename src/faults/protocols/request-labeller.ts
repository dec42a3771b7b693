/**
 * Names the requests of one connection by their first bytes. Only positions that a protocol reserves for commands are
 * read, so that no value or password becomes a label. Pure.
 */
import { sqlLabel } from './labels.ts';

const inspectedBytesMax = 8_192;
const preparedMax = 1_000;
const pipelinedMax = 3;
/** The label of all steps of a login. */
export const connectLabel = 'connect';
/** The label of a request that closes a connection or a statement, which does not count as a call. */
const quit = 'quit';

/** Commands of line protocols: NATS, memcached, beanstalkd, SMTP, and Redis inline. */
const lineCommand =
  /^(?:h?pub|sub|unsub|ping|pong|connect|gets?|set|add|cas|incr|decr|del|delete|put|reserve|ehlo|mail|rcpt)(?=\s)/i;
const mysqlCommands: Readonly<Record<number, string>> = { 1: quit, 14: 'ping', 23: 'execute' };
const mysql = { headerBytes: 4, query: 3, prepare: 22, closeStatement: '\x05\0\0\0\x19', closeBytes: 9 } as const;
const mongo = { opCodeOffset: 12, opMsg: 2013, documentOffset: 25 } as const;

export class RequestLabeller {
  /** The labels of PostgreSQL's prepared statements by name. */
  readonly #prepared = new Map<string, string>();

  /** Returns `data` for an unknown protocol, and null for a message that expects no response. */
  labelOf(chunk: Buffer): string | null {
    const bytes = chunk.subarray(0, inspectedBytesMax);
    const text = bytes.toString('latin1');
    const label =
      redisLabel(text) ??
      mongoLabel(bytes, text) ??
      mysqlLabel(chunk) ??
      this.#postgresLabel(bytes, text) ??
      lineCommand.exec(text)?.[0];
    return label === quit ? null : (label ?? 'data');
  }

  #postgresLabel(bytes: Buffer, text: string): string | null {
    // A StartupMessage of version 3, an SSLRequest, or a password.
    const isStartup = bytes.length >= 8 && bytes.readUInt32BE(0) === bytes.length;
    if ((isStartup && [3, 1234].includes(bytes.readUInt16BE(4))) || text.startsWith('p\0\0')) return connectLabel;
    if (text === 'X\0\0\0\x04') return quit;
    const executed: string[] = [];
    let parsed: string | null = null;
    let awaitsResponse = false;
    for (let at = 0; at + 5 <= bytes.length && bytes[at + 1] === 0; at += 1 + bytes.readUInt32BE(at + 1)) {
      const [first = '', second = ''] = text.slice(at + 5).split('\0', 2);
      if (text[at] === 'Q') executed.push(sqlLabel(first));
      else if (text[at] === 'B') executed.push(this.#prepared.get(second) ?? 'execute');
      else if (text[at] === 'P') {
        parsed = sqlLabel(second);
        if (this.#prepared.size >= preparedMax) this.#prepared.clear();
        this.#prepared.set(first, parsed);
      } else if ('HS'.includes(text.charAt(at))) awaitsResponse = true;
      else if (!'CDE'.includes(text.charAt(at))) break;
    }
    // Without a Flush or a Sync, the request continues in the next chunk: node-postgres writes each message separately.
    return pipelineLabel(executed) ?? (parsed !== null && awaitsResponse ? `prepare ${parsed}` : parsed);
  }
}

function redisLabel(text: string): string | null {
  const commands: string[] = [];
  const element = /(\*\d+\r\n)?\$(\d+)\r\n/y;
  for (let found = element.exec(text); found !== null; found = element.exec(text)) {
    const value = text.slice(element.lastIndex, element.lastIndex + Number(found[2]));
    if (found[1] !== undefined && /^[a-z._]{1,24}$/i.test(value)) commands.push(value.toUpperCase());
    element.lastIndex += value.length + 2;
  }
  return /^(?:AUTH|HELLO|CLIENT|SELECT)$/.test(commands.at(-1) ?? '') ? connectLabel : pipelineLabel(commands);
}

function mysqlLabel(chunk: Buffer): string | null {
  const { headerBytes, query, prepare, closeStatement, closeBytes } = mysql;
  // The server does not respond to COM_STMT_CLOSE, so the next command may be in the same chunk.
  const packet =
    chunk.toString('latin1', 0, closeStatement.length) === closeStatement ? chunk.subarray(closeBytes) : chunk;
  if (packet.length === 0) return quit;
  if (packet.length <= headerBytes || packet.length !== headerBytes + packet.readUIntLE(0, 3)) return null;
  const [sequence, command] = [packet.readUInt8(3), packet.readUInt8(headerBytes)];
  if (sequence > 0) return connectLabel;
  if (command !== query && command !== prepare) return mysqlCommands[command] ?? null;
  // An empty list of query attributes may precede the statement.
  const start = headerBytes + (packet[headerBytes + 1] === 0 ? 3 : 1);
  return `${command === prepare ? 'prepare ' : ''}${sqlLabel(packet.toString('latin1', start, inspectedBytesMax))}`;
}

/** The first key of the document is the command. For these commands, its value is the collection. */
function mongoLabel(bytes: Buffer, text: string): string | null {
  if (bytes.length <= mongo.documentOffset || bytes.readUInt32LE(mongo.opCodeOffset) !== mongo.opMsg) return null;
  const element = text.slice(mongo.documentOffset + 1);
  const [, command, collection] =
    /^(insert|update|delete|find|findAndModify|aggregate)\0.{4}([\w.]{1,64})\0/s.exec(element) ?? [];
  return command === undefined ? (/^[a-z]{1,32}(?=\0)/i.exec(element)?.[0] ?? null) : `${command} ${collection}`;
}

function pipelineLabel(labels: readonly string[]): string | null {
  return labels.length === 0 ? null : [...new Set(labels)].slice(0, pipelinedMax).join(', ');
}
