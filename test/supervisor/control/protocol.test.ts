import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import {
  controlCommands,
  parseRequest,
  parseTerminalInput,
  tokenOf,
} from '../../../src/supervisor/control/protocol.ts';
import { isToken } from '../../../src/supervisor/control/token.ts';

const document = readFileSync(new URL('../../../docs/spec/control-protocol.md', import.meta.url), 'utf8');

describe('the control protocol', () => {
  it('has every command in its document, and no other', () => {
    const table = document.slice(document.indexOf('| command |'), document.indexOf('Unknown fields'));
    const documented = [...table.matchAll(/^\| `([a-z-]+)`/gm)].map((match) => match[1]);
    expect(documented).toEqual([...controlCommands]);
  });

  it('reads requests, and says what is wrong with others', () => {
    expect(parseRequest('{"command":"stop","names":["web"],"more":1}')).toEqual({
      ok: true,
      value: { command: 'stop', names: ['web'] },
    });
    expect(parseRequest('{"command":"fault","words":["kill","leader"]}')).toEqual({
      ok: true,
      value: { command: 'fault', words: ['kill', 'leader'] },
    });
    expect(parseRequest('{"command":"fault","fault":{"type":"list"},"words":["list"]}')).toEqual({
      ok: true,
      value: { command: 'fault', fault: { type: 'list' } },
    });
    expect(parseRequest('{"command":"status"}')).toEqual({ ok: true, value: { command: 'status', names: [] } });
    expect(parseRequest('{"command":"rolling-restart","timeoutMs":5000}')).toEqual({
      ok: true,
      value: { command: 'rolling-restart', names: [], timeoutMs: 5000 },
    });
    const choice = { command: 'choose-etcd', name: 'etcd1', etcd: 'system' };
    expect(parseRequest(JSON.stringify(choice))).toEqual({ ok: true, value: choice });
    for (const [line, error] of [
      ['{"command":"choose-etcd","name":"etcd1"}', 'choose-etcd needs the name of a process, and an etcd'],
      ['{"command":"rolling-restart","timeoutMs":-1}', 'timeoutMs is a number of milliseconds, a day at most'],
      ['stop web', 'a request is one line of JSON'],
      ['{}', 'a request has a command'],
      ['{"command":{"toString":1}}', 'unknown command {"toString":1}'],
      ['{"command":"fly"}', 'unknown command fly'],
      ['{"command":"stop","names":"web"}', 'names are strings'],
      ['{"command":"fault"}', 'words of a fault are strings'],
      ['{"command":"fault","fault":"list"}', 'a fault is an object'],
    ] as const) {
      const code = error.startsWith('unknown command') ? 'unknown-command' : undefined;
      expect(parseRequest(line)).toEqual({ ok: false, error, code });
    }
  });

  it('reads what is for a terminal, and says what is wrong with the rest', () => {
    const request = { command: 'terminal', name: 'web', columns: 80, rows: 24 };
    expect(parseRequest(JSON.stringify({ ...request, more: 1 }))).toEqual({ ok: true, value: request });
    for (const wrong of [{ columns: 0 }, { rows: 2.5 }, { rows: 1_001 }, { name: 7 }])
      expect(parseRequest(JSON.stringify({ ...request, ...wrong })).ok).toBe(false);
    expect(parseTerminalInput('{"text":"y\\r"}')).toEqual({ ok: true, value: { text: 'y\r' } });
    expect(parseTerminalInput('{"columns":100,"rows":30}')).toEqual({ ok: true, value: { columns: 100, rows: 30 } });
    for (const line of ['y', 'null', '{}', '{"text":1}', '{"columns":100}']) {
      const error = 'a terminal takes {"text":"…"} or {"columns":80,"rows":24}';
      expect(parseTerminalInput(line)).toEqual({ ok: false, error });
    }
  });

  it('takes a token only as text, and only the right one', () => {
    expect(tokenOf('{"command":"status","token":"abc"}')).toBe('abc');
    for (const line of ['', '[]', 'null', '{"token":1}', '{}']) expect(tokenOf(line)).toBe('');
    expect(isToken('abc', 'abc')).toBe(true);
    for (const wrong of ['', 'ab', 'abcd', 'ABC']) expect(isToken(wrong, 'abc')).toBe(false);
  });
});
