/** Labels the requests of PostgreSQL, and follows its prepared statements. Pure. */

import type { Operation } from '../../model/call.ts';
import type { Command, CommandReader } from '../decoder.ts';
import { FrameReader } from '../frame-reader.ts';
import { connect, labelledBytesMax, pipelineOf, quit } from '../operation.ts';
import { remember } from '../remember.ts';
import { batchCommands, execute, preparationOf, sqlOperation, statementCommands } from '../sql/calls.ts';
import { inspectedBytesMax } from '../write-reader.ts';
import { messageAt, negotiationVersion } from './messages.ts';

/** `text` has the bytes in Latin-1. Adds the statements that the request parses to `prepared`. */
export function postgresOperation(bytes: Buffer, text: string, prepared: Map<string, Operation>): Operation | null {
  // A StartupMessage of version 3, an SSLRequest, or a password.
  const isStartup = bytes.length >= 8 && bytes.readUInt32BE(0) === bytes.length;
  if ((isStartup && [3, negotiationVersion].includes(bytes.readUInt16BE(4))) || text.startsWith('p\0\0'))
    return connect;
  if (text === 'X\0\0\0\x04') return quit;
  const executed: Operation[] = [];
  let parsed: Operation | null = null;
  let awaitsResponse = false;
  for (let at = 0; at + 5 <= bytes.length && bytes[at + 1] === 0; at += 1 + bytes.readUInt32BE(at + 1)) {
    const [first = '', second = ''] = text.slice(at + 5).split('\0', 2);
    if (text[at] === 'Q') executed.push(sqlOperation(first));
    else if (text[at] === 'B') executed.push(prepared.get(second) ?? execute);
    else if (text[at] === 'P') {
      parsed = sqlOperation(second);
      remember(prepared, first, parsed);
    } else if ('HS'.includes(text.charAt(at))) awaitsResponse = true;
    else if (!'CDE'.includes(text.charAt(at))) break;
  }
  // Without a Flush or a Sync, the request continues in the next chunk: node-postgres writes each message separately.
  return pipelineOf(executed) ?? (parsed !== null && awaitsResponse ? preparationOf(parsed) : parsed);
}

export function postgresCommands(): CommandReader {
  const prepared = new Map<string, readonly Command[]>();
  const headBytes: Readonly<Record<string, number>> = { P: labelledBytesMax, B: 256, Q: inspectedBytesMax };
  const frames = new FrameReader((bytes, start) => {
    const message = messageAt(bytes, start);
    return typeof message === 'string' ? message : { bytes: message.bytes, headBytes: headBytes[message.type] ?? 0 };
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
