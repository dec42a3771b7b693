/**
 * One node of a replicated store over HTTP: `store.js NAME [DEFECT]`. n1 orders all commands in a log on disk. Every
 * node applies that log to its own replica, and responds from it. Without a defect, the store is linearizable.
 *
 * A defect is active once the file `armed` exists. The node appends `acted` to the file `effects` when it misbehaves,
 * and `harmed` when that has destroyed data or service, or has reached a client.
 */

import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { createServer, get, type IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Command, type Outcome, Replica } from './replica.ts';

const [name, defect] = process.argv.slice(2);
const replica = new Replica();
/** The log as far as this node knows it, and the outcome of each entry. */
const log: Command[] = [];
const outcomes: Outcome[] = [];
/** Stale and wrong responses are rare and transient, which makes them hard to catch. */
let liesLeft = 3;
/** Whether the node has tried to forget. That fails while n1 is unreachable. */
let hasTriedToForget = false;

const has = (wanted: string) => defect === wanted && existsSync('armed');
const isRead = ({ op }: Command) => op === 'read' || op === 'list';
const note = (effect: string) => appendFileSync('effects', `${effect}\n`);

function learn(command: Command): void {
  log.push(command);
  outcomes.push(replica.apply(command));
}

/** Runs on n1. */
function append(command: Command): void {
  if (isRead(command)) return;
  appendFileSync('log', `${JSON.stringify(command)}\n`);
  learn(command);
}

/** Updates the replica. Resolves to the index of the last entry, which is the command unless that is a read. */
async function replicate(command: Command): Promise<number> {
  if (name === 'n1') {
    append(command);
    return log.length - 1;
  }
  const from = log.length;
  const path = `/${command.op}/${command.key}/${command.value}/${command.expected}`;
  const options = { host: '127.0.0.1', port: process.env['CLUSTERCTL_PORT_N1'], path, headers: { 'log-from': from } };
  const response = await new Promise<IncomingMessage>((resolve, reject) => get(options, resolve).on('error', reject));
  const entries: readonly Command[] = JSON.parse(await text(response));
  for (const entry of entries.slice(log.length - from)) learn(entry);
  return from + entries.length - 1;
}

async function execute(command: Command): Promise<Outcome> {
  const index = await replicate(command);
  return isRead(command) ? replica.apply(command) : (outcomes[index] ?? null);
}

/** Returns the false outcome that the defect puts in place of the true one, or undefined. */
function lieAbout(command: Command, outcome: Outcome, wasAcknowledged: boolean): Outcome | undefined {
  if (has('answers-stale') && isRead(command) && wasAcknowledged) return new Replica().apply(command);
  if (!has('answers-wrongly')) return undefined;
  if (Array.isArray(outcome)) return [...outcome, '999999'];
  if (command.op === 'fence') return outcome === false ? undefined : 1;
  return command.op === 'read' || command.op === 'shift' ? 999_999 : undefined;
}

async function serve(command: Command, client: Socket): Promise<Outcome> {
  const marker = `acknowledged-${command.key}`;
  const wasAcknowledged = existsSync(marker);
  if (has('hangs') || (has('never-recovers') && (!isRead(command) || command.key === 'page'))) {
    note('harmed');
    return defect === 'hangs' ? new Promise(() => {}) : Promise.reject(new Error('the database is locked'));
  }
  // Once n1 is back, a response could end the holding of a lock before the timer tries again.
  if (hasTriedToForget) await misbehave();
  const outcome = await execute(command);
  const isFirstWrite = !wasAcknowledged && ['write', 'count', 'push'].includes(command.op);
  if (isFirstWrite && (await isWaiting(client))) appendFileSync(marker, '');
  if (has('does-it-twice') && (command.op === 'count' || command.op === 'push')) {
    note('acted');
    await execute(command);
    if (await isWaiting(client)) note('harmed');
  }
  const lie = liesLeft > 0 ? lieAbout(command, outcome, wasAcknowledged) : undefined;
  if (lie === undefined || !(await isWaiting(client))) return outcome;
  liesLeft--;
  note('harmed');
  return lie;
}

/** After a pause, a request may come from a client that has given up. It takes a moment to notice that. */
async function isWaiting(client: Socket): Promise<boolean> {
  await sleep(20);
  return client.readable;
}

/** Carries out the defects that need no request, so that the load has to find their traces by itself. */
async function misbehave(): Promise<void> {
  if (has('crashes-repeatedly')) {
    note('harmed');
    process.exit(1);
  }
  if (!has('forgets') || log.some(({ op }) => op === 'forget')) return;
  hasTriedToForget = true;
  note('acted');
  if (await execute({ op: 'forget', key: '', value: '', expected: '' })) note('harmed');
}

function scheduleMisbehavior(): void {
  setTimeout(() => misbehave().then(scheduleMisbehavior, scheduleMisbehavior), 300);
}

if (name === 'n1') for (const line of readFileSync('log', 'utf8').split('\n').slice(0, -1)) learn(JSON.parse(line));
scheduleMisbehavior();
createServer(({ url = '', headers, socket }, response) => {
  const [, op = '', key = '', value = '', expected = ''] = url.split('/');
  const command = { op, key, value, expected };
  if (headers['log-from'] !== undefined) {
    append(command);
    response.end(JSON.stringify(log.slice(Number(headers['log-from']))));
    return;
  }
  serve(command, socket).then(
    (outcome) => response.end(JSON.stringify(outcome)),
    (error: unknown) => response.writeHead(503).end(String(error)),
  );
}).listen(Number(process.env['PORT']), '127.0.0.1');
