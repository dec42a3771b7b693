/**
 * Finds the commands that the label of a turn can miss: prepared statements, the end of a transaction in a batch, and
 * messages without a response. A reader follows its connection from the first byte, even while no call is counted. Pure.
 */
import { FrameReader } from './frame-reader.ts';
import { hasCommit, mayHideWrite, sqlLabel } from './labels.ts';
import { remember } from './remember.ts';

export interface Command {
  /** Such as `commit` or `PUB`. Like a label, it contains no payload. Absent if no filter selects the command. */
  readonly name?: string;
  /** Its label looks like a read, but it may write. */
  readonly hidesWrite?: true;
  /** Present if the command is a call of its own, because the server need not respond. */
  readonly message?: { readonly label: string; readonly offset: number; readonly bytes: number };
}

export interface CommandReader {
  /** Unless `isCounted`, the reader only has to keep its state. */
  up(chunk: Buffer, isCounted: boolean): readonly Command[];
  down?(chunk: Buffer): void;
}

const headBytesMax = 8_192;
const batchBytesMax = 1024 * 1024;

/** Recognizes the protocol by the first chunk from the caller, and the server's greeting before it, if any. */
export function commandReaderFor(chunk: Buffer, greeting: Buffer | null): CommandReader | null {
  const start = chunk.toString('latin1', 0, 16);
  if (greeting !== null && isMysql(greeting)) return mysqlReader();
  if (isPostgres(chunk)) return postgresReader();
  if (/^\*\d+\r\n/.test(start)) return redisReader;
  if (/^(?:connect\s+\{|h?pub\s|sub\s)/i.test(start)) return natsReader();
  return start.startsWith('AMQP\0\0\x09') ? amqpReader() : null;
}

export function isMysql(greeting: Buffer): boolean {
  return greeting.toString('latin1', 1, 5) === '\0\0\0\n';
}

/** Whether the chunk begins with a StartupMessage of version 3, an SSLRequest, or a query. */
export function isPostgres(chunk: Buffer): boolean {
  const start = chunk.toString('latin1', 0, 6);
  return (start.startsWith('\0\0') && ['\0\x03', '\x04\xd2'].includes(start.slice(4))) || /^[PQ]\0\0/.test(start);
}

function postgresReader(): CommandReader {
  const prepared = new Map<string, readonly Command[]>();
  const headBytes: Readonly<Record<string, number>> = { P: headBytesMax, B: 256, Q: batchBytesMax };
  const frames = new FrameReader((bytes, start) => {
    if (bytes.length - start < 5) return 'incomplete';
    const type = String.fromCharCode(bytes.readUInt8(start));
    // The messages before the login have no type. A control character begins a TLS record.
    const size = type === '\0' ? bytes.readUInt32BE(start) : 1 + bytes.readUInt32BE(start + 1);
    return size < 5 || (type !== '\0' && type < 'A') ? 'invalid' : { bytes: size, headBytes: headBytes[type] ?? 0 };
  });
  return {
    up: (chunk, isCounted) =>
      frames.read(chunk).flatMap(({ head }) => {
        const type = String.fromCharCode(head.readUInt8(0));
        if (!isCounted && type !== 'P') return [];
        // The unnamed statement rarely outlives its turn, and most drivers parse it for every query.
        if (!isCounted && head[5] === 0) {
          prepared.delete('');
          return [];
        }
        const [first = '', second = ''] = head.toString('latin1', 5).split('\0', 2);
        if (type === 'Q') return batchCommands(first);
        if (type === 'B') return prepared.get(second) ?? [];
        const commands = statementCommands(second);
        remember(prepared, first, commands);
        // The Bind may come in a later chunk, when the call has been recorded.
        return commands.filter(({ hidesWrite }) => hidesWrite);
      }),
  };
}

const mysql = {
  headerBytes: 4,
  query: 3,
  prepare: 22,
  execute: 23,
  close: 25,
  sslRequestBytes: 36,
  idOffset: 5,
  idEnd: 9,
  /** With this id, MariaDB executes a statement whose COM_STMT_PREPARE has no response yet. */
  lastStatementId: 0xffff_ffff,
} as const;

function mysqlReader(): CommandReader {
  const prepared = new Map<number, readonly Command[]>();
  /** The statement whose id the next response has. */
  let preparing: readonly Command[] | null = null;
  const frames = new FrameReader((bytes, start) => {
    if (bytes.length - start < mysql.headerBytes) return 'incomplete';
    const [size, sequence] = [mysql.headerBytes + bytes.readUIntLE(start, 3), bytes[start + 3]];
    if (sequence === 1 && size === mysql.sslRequestBytes) return 'invalid';
    const headBytes = bytes[start + mysql.headerBytes] === mysql.execute ? mysql.idEnd : batchBytesMax;
    return { bytes: size, headBytes: sequence === 0 ? headBytes : 0 };
  });
  return {
    up: (chunk, isCounted) =>
      frames.read(chunk).flatMap(({ head }) => {
        const command = head[mysql.headerBytes];
        const id = head.length < mysql.idEnd ? 0 : head.readUInt32LE(mysql.idOffset);
        if (command === mysql.prepare)
          preparing = statementCommands(head.toString('latin1', mysql.headerBytes + 1, headBytesMax));
        if (command === mysql.close) prepared.delete(id);
        if (command === mysql.execute) return (id === mysql.lastStatementId ? preparing : prepared.get(id)) ?? [];
        if (command !== mysql.query || !isCounted) return [];
        // In MySQL, a backslash escapes a quote in every string.
        return batchCommands(head.toString('latin1', mysql.headerBytes + 1).replace(/\\./gs, ''));
      }),
    down(chunk) {
      const isOk = chunk.length >= mysql.idEnd && chunk[mysql.headerBytes] === 0;
      if (preparing !== null && isOk) remember(prepared, chunk.readUInt32LE(mysql.idOffset), preparing);
      preparing = null;
    },
  };
}

const redisReader: CommandReader = {
  up: (chunk, isCounted) =>
    isCounted && /(?:^|\n)\*1\r\n\$4\r\nexec\r\n/i.test(chunk.toString('latin1')) ? [{ name: 'EXEC' }] : [],
};

function natsReader(): CommandReader {
  const frames = new FrameReader((bytes, start) => {
    const end = bytes.indexOf('\n', start) + 1;
    if (end === 0) return bytes.length - start > headBytesMax ? 'invalid' : 'incomplete';
    const [, payloadBytes] = /^h?pub\s.*\s(\d{1,10})\s*$/i.exec(bytes.toString('latin1', start, end)) ?? [];
    if (payloadBytes === undefined) return { bytes: end - start, headBytes: 0 };
    return { bytes: end - start + Number(payloadBytes) + '\r\n'.length, headBytes: end - start };
  });
  return {
    up(chunk, isCounted) {
      const published = frames.read(chunk);
      if (!isCounted) return [];
      return published.map(({ head, offset, bytes }) => {
        const [name = '', subject = ''] = head.toString('latin1').split(/\s+/, 2);
        return { name, message: { label: subject.startsWith('$JS.ACK.') ? 'ack' : 'publish', offset, bytes } };
      });
    },
  };
}

/** AMQP 0-9-1 §4.2: a frame has a type, a channel, a size, its payload and an end byte. */
const amqp = {
  protocolStart: 0x41,
  protocolBytes: 8,
  headerBytes: 7,
  methodFrame: 1,
  methodEnd: 11,
  basicClass: 60,
} as const;
const amqpBasicMethods: Readonly<Record<number, string>> = { 40: 'publish', 80: 'ack', 90: 'reject', 120: 'reject' };

function amqpReader(): CommandReader {
  const frames = new FrameReader((bytes, start) => {
    if (bytes[start] === amqp.protocolStart) return { bytes: amqp.protocolBytes, headBytes: 0 };
    if (bytes.length - start < amqp.headerBytes) return 'incomplete';
    const size = amqp.headerBytes + bytes.readUInt32BE(start + 3) + 1;
    return { bytes: size, headBytes: bytes[start] === amqp.methodFrame && size > amqp.methodEnd ? amqp.methodEnd : 0 };
  });
  return {
    up: (chunk) =>
      frames.read(chunk).flatMap(({ head, offset, bytes }) => {
        const isBasic = head.readUInt16BE(amqp.headerBytes) === amqp.basicClass;
        const label = isBasic ? amqpBasicMethods[head.readUInt16BE(amqp.headerBytes + 2)] : undefined;
        return label === undefined ? [] : { name: label, message: { label, offset, bytes } };
      }),
  };
}

function statementCommands(statement: string): readonly Command[] {
  return [{ name: sqlLabel(statement) }, ...hiddenWriteIn(statement)];
}

function batchCommands(batch: string): readonly Command[] {
  return [...(hasCommit(batch) ? [{ name: 'commit' }] : []), ...hiddenWriteIn(batch)];
}

function hiddenWriteIn(batch: string): readonly Command[] {
  return mayHideWrite(batch) ? [{ hidesWrite: true }] : [];
}
