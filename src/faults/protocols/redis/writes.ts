/** Reads writes from a Redis connection, with pipelines, MULTI and WATCH. Pure. */

import { createHash } from 'node:crypto';
import type { Unchecked, Write } from '../../model/write.ts';
import { keyPattern } from '../labels.ts';
import type { WriteContext } from '../write-context.ts';
import { type CallLog, enqueue, expectRemedy, UnreadableError, type WriteReader } from '../write-reader.ts';
import { readCommands, writeRules } from './commands.ts';
import { RespReader, type RespValue } from './resp.ts';

interface Request {
  readonly call: CallLog;
  readonly name: string;
  readonly args: readonly string[];
  readonly argumentCount: number;
  readonly settle: (() => void) | null;
}

const subscription = /^[ps]?(?:(?:un)?subscribe|message)$/;
/** A worker waits in these commands all the time. */
const blocking = /^b[lrz]/;
const scripting = /^(?:eval|evalsha|fcall)$/;
const script: Unchecked = { reason: 'procedure', what: 'a Lua script', remedy: expectRemedy };
const heldBytesMax = 64 * 1024 * 1024;

export function isRedis(firstChunk: Buffer): boolean {
  const [word = ''] = firstChunk.toString('latin1', 0, 32).toLowerCase().split(/\s/, 1);
  return /^\*\d*$/.test(word) || writeRules.has(word) || readCommands.has(word);
}

export class RedisReader implements WriteReader {
  readonly #context: WriteContext;
  readonly #requests = new RespReader('requests');
  readonly #responses = new RespReader('responses');
  readonly #pending: Request[] = [];
  #transaction: { readonly id: number; readonly queued: Request[] } | null = null;
  #hasSubscribed = false;
  /** The size of the arguments of all pending and queued requests. */
  #heldBytes = 0;

  constructor(context: WriteContext) {
    this.#context = context;
  }

  up(chunk: Buffer, call: CallLog): void {
    for (const { items, length } of this.#requests.read(chunk)) {
      const [first, ...args] = items.map(({ text }) => text);
      if (first === undefined) continue;
      const name = first.toLowerCase();
      // After these commands, responses no longer correspond to requests.
      if (/^(?:monitor|p?sync)$/.test(name) || (name === 'client' && args[0]?.toLowerCase() === 'reply'))
        throw new UnreadableError();
      if (subscription.test(name)) {
        this.#hasSubscribed = true;
        continue;
      }
      if (scripting.test(name)) call.add({ unchecked: [this.#scriptOf(name, args)] });
      const mayCommit = name === 'exec' || (writeRules.has(name) && !blocking.test(name));
      this.#hold(this.#pending, {
        call,
        name,
        args,
        argumentCount: length - 1,
        settle: mayCommit ? call.awaitOutcome() : null,
      });
    }
  }

  down(chunk: Buffer): void {
    for (const response of this.#responses.read(chunk)) {
      if (response.type === '>' || (this.#hasSubscribed && subscription.test(response.items[0]?.text ?? ''))) continue;
      const request = this.#pending.shift();
      if (request === undefined) continue;
      this.#heldBytes -= sizeOf(request);
      this.#complete(request, response);
      request.settle?.();
    }
  }

  #scriptOf(name: string, [source = '', keyCount, ...values]: readonly string[]): Unchecked {
    // A client may send the text of a script first, and later its SHA-1.
    const sha = name === 'eval' ? createHash('sha1').update(source, 'latin1').digest('hex') : source.toLowerCase();
    return {
      ...script,
      ...this.#context.statement(sha, values),
      ...(Number(keyCount) > 0 && { key: this.#context.digest(values.slice(0, 1)) }),
    };
  }

  #hold(queue: Request[], request: Request): void {
    enqueue(queue, request);
    this.#heldBytes += sizeOf(request);
    if (this.#heldBytes > heldBytesMax)
      throw new UnreadableError({ reason: 'statement', what: 'a connection with a pipeline of more than 64 MiB' });
  }

  #complete(request: Request, response: RespValue): void {
    const { call, name } = request;
    if (name === 'multi' && !isError(response)) this.#transaction = { id: this.#context.nextTransaction(), queued: [] };
    if (this.#transaction === null) {
      this.#commit(request, response, call);
      return;
    }
    const { id, queued } = this.#transaction;
    call.add({ transaction: id });
    if (response.text === 'QUEUED') this.#hold(queued, request);
    if (name !== 'exec' && name !== 'discard' && name !== 'reset') return;
    this.#transaction = null;
    if (response.type !== '*') call.add({ isRolledBack: true });
    else if (queued.some(({ name }) => !readCommands.has(name) && !writeRules.has(name)))
      call.add({ commitsUnchecked: true });
    for (const [index, command] of queued.entries()) {
      this.#heldBytes -= sizeOf(command);
      const result = response.items[index];
      if (result !== undefined) this.#commit(command, result, call);
      else if (index < response.length && !readCommands.has(command.name))
        call.add({ unchecked: [{ reason: 'outcome', what: 'a transaction with a response of more than 1 MiB' }] });
    }
  }

  #commit({ call, name, args, argumentCount }: Request, response: RespValue, committer: CallLog): void {
    if (isError(response) || readCommands.has(name) || scripting.test(name)) return;
    const [context, rule] = [this.#context, writeRules.get(name)];
    if (rule === undefined) {
      const what = `the command ${context.name(name).toUpperCase()}`;
      committer.add({ unchecked: [{ reason: 'statement', what, remedy: expectRemedy }] });
      return;
    }
    const writes = rule(args, response, argumentCount)
      .filter(({ count }) => count > 0)
      .map(
        ({ key = '', values, ...fields }): Write => ({
          store: 'redis',
          ...fields,
          ...context.key(key),
          ...(values && { value: context.digest(values) }),
          ...context.columnValues(() =>
            fields.verb === 'delete' || fields.isRelative ? [] : columnsOf(name, values ?? []),
          ),
          ...context.actionIdsIn([key, ...(values ?? [])]),
        }),
      );
    if (writes.length === 0) return;
    call.add({ executed: writes });
    committer.add({ committed: writes });
  }
}

/** The fields of a hash are its columns. */
function columnsOf(command: string, values: readonly string[]): readonly (readonly [string, readonly string[]])[] {
  if (command !== 'hset' && command !== 'hmset') return [['', values]];
  return values.flatMap((field, at) => (at % 2 === 0 ? [[keyPattern(field), values.slice(at, at + 2)]] : []));
}

function isError({ type }: RespValue): boolean {
  return type === '-' || type === '!';
}

function sizeOf({ args }: Request): number {
  return args.reduce((sum, { length }) => sum + length, 0);
}
