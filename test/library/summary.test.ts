import { expect, it } from 'vitest';
import { summaryText } from '../../src/library/summary.ts';

it('a summary of a long test keeps the latest events and the error of a crash, and names what it omits', () => {
  const events = Array.from({ length: 100 }, (_, atMs) => ({ atMs, text: `event ${atMs}` }));
  const workers = [...'abcdefgh'].map((name) => ({
    name,
    isEtcd: false,
    hasCrashed: false,
    lines: Array(50).fill('working'),
  }));
  const lines = ['panic: nil map', ...Array(50).fill('\tmain.go:9')];
  const crashed = { name: 'web', isEtcd: false, hasCrashed: true, lines };
  const text = summaryText(events.toReversed(), [...workers, crashed]);
  expect(text).toMatch(/^… 86 earlier events\n.*event 99\nweb \| panic: nil map\n.*the output of g, h$/s);
  expect(text.split('\n')).toHaveLength(30);
});

it('a summary keeps an early crash among many later events', () => {
  const later = Array.from({ length: 100 }, (_, atMs) => ({ atMs: atMs + 1, text: `event ${atMs}` }));
  const text = summaryText([{ atMs: 0, text: 'web exited', isCrash: true }, ...later], []);
  expect(text).toMatch(/^… 72 earlier events\n\S+ {2}web exited\n\S+ {2}event 72\n.*event 99$/s);
});

it('a summary reduces the JSON records of etcd, and keeps those of other programs whole', () => {
  const ofApp = '{"level":50,"msg":"request failed","err":{"message":"lease expired"}}';
  const ofEtcd = '{"level":"fatal","ts":"…","msg":"cannot listen","error":"address in use"}';
  const outputs = [
    { name: 'app', isEtcd: false, hasCrashed: true, lines: [ofApp] },
    { name: 'etcd1', isEtcd: true, hasCrashed: true, lines: [ofEtcd] },
  ];
  expect(summaryText([], outputs)).toBe(`app | ${ofApp}\netcd1 | fatal: cannot listen: address in use`);
});
