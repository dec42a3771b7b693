import { expect, it } from 'vitest';
import { InputParser } from '../../../src/ui/input/parser.ts';
import { typedText } from '../../../src/ui/input/typed-text.ts';

const plain = [
  'a',
  'ü漢',
  '\r',
  '\t',
  '\x7f',
  '\x03',
  '\x1d',
  '\x1b[A',
  '\x1b[D',
  '\x1b[5~',
  '\x1b[Z',
  '\x1bb',
  ' ',
  '\x1bOP',
];
const modified = [
  '\x1b[21~',
  '\x1b[1;5D',
  '\x1b[1;3A',
  '\x1b[3;5~',
  '\x1b[1;6C',
  '\x1b[1;2Q',
  '\x1b\r',
  '\x1b-',
  '\x1b ',
  '\x1b\x06',
  '\x1b\0',
];

/** The dashboard's own fields treat each of these as another key, or know none of that name. */
const aliases = ['\n', '\b', '\x1b[1~', '\x1b[4~', '\x1b[[A', '\x1b[11~', '\x1bOM', '\x1b[13;2u', '\x1b[25~'];

it.each([...plain, ...modified, ...aliases])('%j reaches a program as it was typed', (typed) => {
  const parser = new InputParser();
  parser.passesPieces = true;
  const events = parser.feed(typed);
  expect(events.map((event) => (event.type === 'key' ? typedText(event) : '?')).join('')).toBe(typed);
});

it('adapts only cursor keys to a program that has asked for application keys', () => {
  const modes = { applicationCursorKeys: true, bracketedPaste: false };
  const events = new InputParser().feed('\x1b[A\x1b[H\x1b[1~\x1b[1;5D');
  expect(events.map((event) => event.type === 'key' && typedText(event, modes))).toEqual([
    '\x1bOA',
    '\x1bOH',
    '\x1b[1~',
    '\x1b[1;5D',
  ]);
});

it('enters each line of a paste', () => {
  expect(typedText({ type: 'paste', text: 'one\ntwo\r\n' })).toBe('one\rtwo\r');
});
