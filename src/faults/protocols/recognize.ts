/**
 * Recognizes the protocols with turns by their first bytes. Only positions that a protocol reserves for commands are
 * read, so that no value or password becomes a label. Pure.
 */

import type { Operation } from '../model/call.ts';
import { amqpCommands } from './amqp.ts';
import type { CommandReader } from './decoder.ts';
import { mongoOperation } from './mongo.ts';
import { mysqlCommands, mysqlOperation } from './mysql/calls.ts';
import { isMysql } from './mysql/packets.ts';
import { natsCommands } from './nats.ts';
import { labelledBytesMax, quit } from './operation.ts';
import { postgresCommands, postgresOperation } from './postgres/calls.ts';
import { isPostgres } from './postgres/messages.ts';
import { redisCommands, redisOperation } from './redis/calls.ts';

/** Commands of line protocols: NATS, memcached, beanstalkd, SMTP, and Redis inline. */
const lineCommand =
  /^(?:h?pub|sub|unsub|ping|pong|connect|gets?|set|add|cas|incr|decr|del|delete|put|reserve|ehlo|mail|rcpt)(?=\s)/i;

/** Returns null for a message that expects no response. `prepared` keeps the statements of the connection. */
export function operationOf(chunk: Buffer, prepared: Map<string, Operation>): Operation | null {
  const bytes = chunk.subarray(0, labelledBytesMax);
  const text = bytes.toString('latin1');
  const operation =
    redisOperation(text) ??
    mongoOperation(bytes, text) ??
    mysqlOperation(chunk) ??
    postgresOperation(bytes, text, prepared) ??
    lineOperation(text);
  if (operation === quit) return null;
  // A write may follow in the rest of the request.
  return operation.access === 'read' && chunk.length > bytes.length ? { ...operation, access: 'unknown' } : operation;
}

function lineOperation(text: string): Operation {
  const [command] = lineCommand.exec(text) ?? [];
  if (command === undefined) return { label: 'data', access: 'unknown' };
  if (/^(?:ping|pong|connect|gets?|ehlo)$/i.test(command)) return { label: command, access: 'read' };
  return { label: command, access: command === 'set' || command === 'reserve' ? 'unknown' : 'write' };
}

/** Recognizes the protocol by the first chunk from the caller, and the server's greeting before it, if any. */
export function commandReaderFor(chunk: Buffer, greeting: Buffer | null): CommandReader | null {
  const start = chunk.toString('latin1', 0, 16);
  if (greeting !== null && isMysql(greeting)) return mysqlCommands();
  if (isPostgres(chunk)) return postgresCommands();
  if (/^\*\d+\r\n/.test(start)) return redisCommands;
  if (/^(?:connect\s+\{|h?pub\s|sub\s)/i.test(start)) return natsCommands();
  return start.startsWith('AMQP\0\0\x09') ? amqpCommands() : null;
}
