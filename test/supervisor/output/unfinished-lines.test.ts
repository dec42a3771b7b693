import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { LineSplitter } from '../../../src/supervisor/output/line-splitter.ts';
import { type Unfinished, UnfinishedLines } from '../../../src/supervisor/output/unfinished-lines.ts';

const quietMs = 50;
let text = '';
let lines: UnfinishedLines;

beforeEach(() => {
  vi.useFakeTimers();
  text = '';
  lines = linesOn('terminal');
});
afterEach(() => {
  vi.useRealTimers();
});

function linesOn(place: 'terminal' | 'file'): UnfinishedLines {
  return new UnfinishedLines(place, () => {
    text += '\n';
  });
}

/** Makes a stream whose lines are added to `text`, after `name|`. */
function stream(name: string): (output: string) => void {
  const splitter = new LineSplitter();
  const of: Unfinished = {
    name,
    bytes: () => splitter.unfinishedBytes,
    from: (bytes) => splitter.unfinished(bytes),
    show: (piece, isFirst) => {
      text += `${isFirst ? `${name}|` : ''}${piece}`;
    },
  };
  return (output) => {
    const block = splitter.push(Buffer.from(output))?.toString();
    if (block !== undefined) {
      const there = lines.makeRoom(of);
      text += there > 0 ? block.slice(there) : `${name}|${block}`;
    }
    if (splitter.unfinishedBytes > 0) lines.grown(of);
  };
}

describe('unfinished lines', () => {
  it('are shown once their stream is quiet, and go on where they stand', () => {
    const ask = stream('ask');
    ask('Over');
    ask('write? ');
    expect(text).toBe('');
    vi.advanceTimersByTime(2 * quietMs);
    expect(text).toBe('ask|Overwrite? ');
    ask('[y/N] ');
    vi.advanceTimersByTime(2 * quietMs);
    expect(text).toBe('ask|Overwrite? [y/N] ');
    ask('y\n');
    expect(text).toBe('ask|Overwrite? [y/N] y\n');
  });

  it('are said again as a whole when another line came between', () => {
    const [ask, web] = [stream('ask'), stream('web')];
    ask('Overwrite? ');
    vi.advanceTimersByTime(2 * quietMs);
    web('GET /\n');
    ask('y\n');
    expect(text).toBe('ask|Overwrite? \nweb|GET /\nask|Overwrite? y\n');
  });

  it('of a progress bar go on after other lines with what it shows then, not with all that it has shown', () => {
    const [bar, web] = [stream('bar'), stream('web')];
    for (const percent of [10, 20, 30]) {
      bar(`${percent}%\r`);
      vi.advanceTimersByTime(2 * quietMs);
      web('GET /\n');
    }
    expect(text).toBe('bar|10%\nweb|GET /\nbar|10%\r20%\nweb|GET /\nbar|20%\r30%\nweb|GET /\n');
    bar('40%\r');
    vi.advanceTimersByTime(2 * quietMs);
    text = '';
    bar('done\n');
    expect(text).toBe('\rdone\n');
    bar('once more');
    vi.advanceTimersByTime(2 * quietMs);
    expect(text.endsWith('\nbar|once more')).toBe(true);
  });

  it('are whole in a file once they are complete, with all that a progress bar has shown', () => {
    lines = linesOn('file');
    const [bar, web] = [stream('bar'), stream('web')];
    for (const percent of [10, 20]) {
      bar(`${percent}%\r`);
      vi.advanceTimersByTime(2_000);
      web('GET /\n');
    }
    bar('30%\r');
    vi.advanceTimersByTime(2_000);
    text = '';
    bar('done\n');
    expect(text).toBe('\nbar|10%\r20%\r30%\rdone\n');
  });

  it('keep a return until it is known what it does', () => {
    const bar = stream('bar');
    bar('10%\r');
    vi.advanceTimersByTime(2 * quietMs);
    bar('20%\r');
    vi.advanceTimersByTime(2 * quietMs);
    expect(text).toBe('bar|10%\r20%');
  });

  it('cost a flood nothing: what goes on within moments is never shown in parts', () => {
    const flood = stream('flood');
    for (let at = 0; at < 100; at++) {
      flood(`half of ${at}`);
      vi.advanceTimersByTime(quietMs / 5);
      flood(' and the rest\n');
    }
    expect(text).toBe(Array.from({ length: 100 }, (_, at) => `flood|half of ${at} and the rest\n`).join(''));
  });
});
