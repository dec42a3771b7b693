/** Labels the requests of MySQL and MariaDB, and follows their prepared statements. Pure. */

import type { Operation } from '../../model/call.ts';
import type { Command, CommandReader } from '../decoder.ts';
import { FrameReader } from '../frame-reader.ts';
import { connect, labelledBytesMax, quit } from '../operation.ts';
import { remember } from '../remember.ts';
import { batchCommands, execute, preparationOf, sqlOperation, statementCommands } from '../sql/calls.ts';
import { inspectedBytesMax } from '../write-reader.ts';
import { command, headerBytes, lastStatementId, sslRequestBytes } from './packets.ts';

/** Where a packet has the id of its statement. */
const [idOffset, idEnd] = [5, 9];
const closeStatement = '\x05\0\0\0\x19';
const operations: Readonly<Record<number, Operation>> = {
  [command.quit]: quit,
  [command.ping]: { label: 'ping', access: 'read' },
  [command.execute]: execute,
};

export function mysqlOperation(chunk: Buffer): Operation | null {
  // The server does not respond to COM_STMT_CLOSE, so the next command may be in the same chunk.
  const packet = chunk.toString('latin1', 0, closeStatement.length) === closeStatement ? chunk.subarray(idEnd) : chunk;
  if (packet.length === 0) return quit;
  if (packet.length <= headerBytes || packet.length !== headerBytes + packet.readUIntLE(0, 3)) return null;
  const [sequence, code] = [packet.readUInt8(3), packet.readUInt8(headerBytes)];
  if (sequence > 0) return connect;
  if (code !== command.query && code !== command.prepare) return operations[code] ?? null;
  // An empty list of query attributes may precede the statement.
  const start = headerBytes + (packet[headerBytes + 1] === 0 ? 3 : 1);
  const statement = sqlOperation(packet.toString('latin1', start, labelledBytesMax));
  return code === command.prepare ? preparationOf(statement) : statement;
}

export function mysqlCommands(): CommandReader {
  const prepared = new Map<number, readonly Command[]>();
  /** The statement whose id the next response has. */
  let preparing: readonly Command[] | null = null;
  const frames = new FrameReader((bytes, start) => {
    if (bytes.length - start < headerBytes) return 'incomplete';
    const [size, sequence] = [headerBytes + bytes.readUIntLE(start, 3), bytes[start + 3]];
    if (sequence === 1 && size === sslRequestBytes) return 'invalid';
    const headBytes = bytes[start + headerBytes] === command.execute ? idEnd : inspectedBytesMax;
    return { bytes: size, headBytes: sequence === 0 ? headBytes : 0 };
  });
  return {
    up: (chunk, isCounted) =>
      frames.read(chunk).flatMap(({ head }) => {
        const code = head[headerBytes];
        const id = head.length < idEnd ? 0 : head.readUInt32LE(idOffset);
        if (code === command.prepare)
          preparing = statementCommands(head.toString('latin1', headerBytes + 1, labelledBytesMax));
        if (code === command.close) prepared.delete(id);
        if (code === command.execute) return (id === lastStatementId ? preparing : prepared.get(id)) ?? [];
        if (code !== command.query || !isCounted) return [];
        // In MySQL, a backslash escapes a quote in every string.
        return batchCommands(head.toString('latin1', headerBytes + 1).replace(/\\./gs, ''));
      }),
    down(chunk) {
      const isOk = chunk.length >= idEnd && chunk[headerBytes] === 0;
      if (preparing !== null && isOk) remember(prepared, chunk.readUInt32LE(idOffset), preparing);
      preparing = null;
    },
  };
}
