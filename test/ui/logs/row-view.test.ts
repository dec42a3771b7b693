import { expect, it } from 'vitest';
import { type LineFacts, lineRows } from '../../../src/ui/logs/row-view.ts';

it('names no PORT in the greeting of an etcd, which listens elsewhere', () => {
  const bytes = Buffer.from('Starting db on port 5000');
  const shown = (isEtcd: boolean): string => {
    const facts = { bytes, length: bytes.length, stream: 'n', name: 'db', colourIndex: 0, isEtcd } as LineFacts;
    return lineRows(facts, { width: 80, wrap: false, raw: false, offset: 0, nameWidth: 2, members: new Map() }).body
      .text;
  };
  expect([shown(true), shown(false)]).toEqual(['Starting db', 'Starting db on port 5000']);
});
