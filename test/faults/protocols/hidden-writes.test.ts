import { describe, expect, it } from 'vitest';
import { commandReaderFor } from '../../../src/faults/protocols/recognize.ts';
import { TurnDecoder } from '../../../src/faults/protocols/turn-decoder.ts';

function postgresMessage(type: string, body: string): Buffer {
  const message = Buffer.from(`${type}size${body}`);
  message.writeUInt32BE(message.length - 1, 1);
  return message;
}

describe.each([
  ['simple', (sql: string) => postgresMessage('Q', `${sql}\0`)],
  ['parsed', (sql: string) => postgresMessage('P', `\0${sql}\0\0\0`)],
])('a %s query', (_, encode) => {
  it.each([
    ['select n from a; update a set n = 1', true],
    ['BEGIN; DELETE FROM a', true],
    ['select * from charge(1)', true],
    ['select "Charge" (n) from a', true],
    ['select * into b from a', true],
    ['explain analyze delete from a', true],
    ['SELECT COUNT(*) FROM "a" WHERE (n IN (1, 2)); select 1;', false],
    ["select n from a where text = '; charge(1)' /* f(x) */", false],
  ])('%s may hide a write: %s', (sql, hidesWrite) => {
    const chunk = encode(sql);
    const marks = new TurnDecoder().up(chunk, commandReaderFor(chunk, null)?.up(chunk, true));
    expect(marks.map((mark) => mark.type === 'request' && mark.call.access !== 'read')).toEqual([hidesWrite]);
  });
});
