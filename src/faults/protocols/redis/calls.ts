/** Labels the requests of Redis. Pure. */

import type { Operation } from '../../model/call.ts';
import type { CommandReader } from '../decoder.ts';
import { connect, pipelineOf } from '../operation.ts';

const plainRead =
  /^(?:[HM]?GET|HMGET|HGETALL|H?EXISTS|H?KEYS|HVALS|P?TTL|TYPE|PING|INFO|TIME|(?:UN)?WATCH|MULTI|[HSZ]?SCAN|(?:STR|[HLX])LEN|[SZ]CARD|LINDEX|SMEMBERS|SISMEMBER|Z(?:SCORE|COUNT|RANK)|[LXZ](?:REV)?RANGE(?:BYSCORE)?)$/;
const waitForJob = /^(?:B[LRZ]|XREAD)/;

export function redisOperation(text: string): Operation | null {
  const commands: string[] = [];
  const element = /(\*\d+\r\n)?\$(\d+)\r\n/y;
  for (let found = element.exec(text); found !== null; found = element.exec(text)) {
    const value = text.slice(element.lastIndex, element.lastIndex + Number(found[2]));
    if (found[1] !== undefined && /^[a-z._]{1,24}$/i.test(value)) commands.push(value.toUpperCase());
    element.lastIndex += value.length + 2;
  }
  return /^(?:AUTH|HELLO|CLIENT|SELECT)$/.test(commands.at(-1) ?? '') ? connect : pipelineOf(commands.map(operationOf));
}

function operationOf(command: string): Operation {
  if (plainRead.test(command)) return { label: command, access: 'read' };
  return { label: command, access: waitForJob.test(command) ? 'unknown' : 'write' };
}

export const redisCommands: CommandReader = {
  up: (chunk, isCounted) =>
    isCounted && /(?:^|\n)\*1\r\n\$4\r\nexec\r\n/i.test(chunk.toString('latin1')) ? [{ name: 'EXEC' }] : [],
};
