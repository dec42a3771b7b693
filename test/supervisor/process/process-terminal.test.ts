import { beforeEach, expect, it } from 'vitest';
import { ProcessTerminal } from '../../../src/supervisor/process/process-terminal.ts';

const viewer = () => ({ onOutput: () => {}, ended: () => {} });
const wide = { columns: 200, rows: 50 };
const narrow = { columns: 60, rows: 20 };

let terminal: ProcessTerminal;
let sizes: unknown[];
beforeEach(() => {
  sizes = [];
  terminal = new ProcessTerminal();
  terminal.replace({
    watch: () => () => {},
    watchScreen: () => () => {},
    resize: (size) => sizes.push(size),
  });
  terminal.resize(wide);
});

it('has the size of a viewer until the last one has left', () => {
  const leave = [terminal.watch(viewer()), terminal.watch(viewer())];
  terminal.resizeForViewer(narrow);
  expect(terminal.size).toEqual(narrow);
  leave[0]?.();
  leave[0]?.();
  expect(sizes).toEqual([wide, narrow]);
  leave[1]?.();
  expect(sizes).toEqual([wide, narrow, wide]);
  expect(terminal.size).toEqual(wide);
});

it('keeps a size that it was given while somebody looked', () => {
  const leave = terminal.watch(viewer());
  terminal.resizeForViewer(narrow);
  terminal.resize({ columns: 100, rows: 30 });
  leave?.();
  expect(sizes).toEqual([wide, narrow, { columns: 100, rows: 30 }]);
});
