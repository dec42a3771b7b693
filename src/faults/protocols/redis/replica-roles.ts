/** Turns a primary's answers about its role into the answers of a replica, in RESP2 and RESP3. Pure. */
import type { Address } from '../../../supervisor/participant.ts';
import { bulkString } from './resp.ts';

export type RoleQuestion = 'role' | 'info' | 'hello';

export function isRoleQuestion(command: string): command is RoleQuestion {
  return command === 'role' || command === 'info' || command === 'hello';
}

/** `response` is one whole value in Latin-1. Any response that is not a primary's answer stays as it is. */
export function replicaAnswer(question: RoleQuestion, response: string, primary: Address): string {
  if (question === 'role') return roleAnswer(response, primary);
  if (question === 'info') return infoAnswer(response, primary);
  const isHello = /^[*%]\d+\r\n\$6\r\nserver\r\n/.test(response);
  return isHello
    ? response.replace(bulkString('role') + bulkString('master'), () => bulkString('role') + bulkString('replica'))
    : response;
}

function roleAnswer(response: string, { host, port }: Address): string {
  const [, offset] = /^\*3\r\n\$6\r\nmaster\r\n:(\d+)\r\n/.exec(response) ?? [];
  if (offset === undefined) return response;
  return `*5\r\n${bulkString('slave')}${bulkString(host)}:${port}\r\n${bulkString('connected')}:${offset}\r\n`;
}

function infoAnswer(response: string, { host, port }: Address): string {
  const [, type, text] = /^([$=])\d+\r\n(.*)\r\n$/s.exec(response) ?? [];
  if (text === undefined) return response;
  const [, offset = '0'] = /^master_repl_offset:(\d+)/m.exec(text) ?? [];
  const fields = [
    'role:slave',
    `master_host:${host}`,
    `master_port:${port}`,
    'master_link_status:up',
    'master_last_io_seconds_ago:0',
    'master_sync_in_progress:0',
    `slave_read_repl_offset:${offset}`,
    `slave_repl_offset:${offset}`,
    'slave_priority:100',
    'slave_read_only:1',
    'replica_announced:1',
  ];
  const changed = text.replace(/(?<=# Replication\r\n)role:master(?=\r\n)/, fields.join('\r\n'));
  return `${type}${changed.length}\r\n${changed}\r\n`;
}
