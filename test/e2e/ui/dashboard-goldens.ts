/** Compares what a terminal shows at four sizes with the files in test/testdata/dashboard/tmux. `UPDATE_GOLDEN=1` writes these again. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'vitest';
import { type Tmux, timeoutMs } from './dashboard-tmux.ts';

const goldens = fileURLToPath(new URL('../../testdata/dashboard/tmux/', import.meta.url));
const update = (process.env['UPDATE_GOLDEN'] ?? '') !== '';

export interface ScreenSize {
  readonly columns: number;
  readonly rows: number;
}

export const smallSize: ScreenSize = { columns: 80, rows: 24 };
export const largeSize: ScreenSize = { columns: 200, rows: 60 };
const sizes: readonly ScreenSize[] = [smallSize, { columns: 60, rows: 15 }, { columns: 120, rows: 36 }, largeSize];

export interface Look {
  /** Returns what the terminal shows now, without what differs from run to run. */
  now(size: ScreenSize): Promise<string>;
  /** A screen that has not changed for this long is written as a golden file. */
  readonly settledMs: number;
}

/** Expects that the screen matches the golden file at each size, sooner or later. The last size is the largest. */
export async function expectGoldens(terminal: Tmux, moment: string, look: Look): Promise<void> {
  for (const size of sizes) {
    await terminal.resize(size.columns, size.rows);
    const file = join(goldens, `${moment}-${size.columns}x${size.rows}.txt`);
    if (update || !existsSync(file)) {
      mkdirSync(goldens, { recursive: true });
      writeFileSync(file, await settled(look, size));
      continue;
    }
    const golden = readFileSync(file, 'utf8');
    const deadline = performance.now() + timeoutMs;
    let seen = '';
    while (seen !== golden && performance.now() < deadline) seen = await look.now(size);
    expect(seen, `${file} differs from this screen:\n${seen}`).toBe(golden);
  }
}

/** Returns the screen once it has stopped changing. */
async function settled({ now, settledMs }: Look, size: ScreenSize): Promise<string> {
  let seen = '';
  let sinceMs = performance.now();
  while (performance.now() - sinceMs < settledMs) {
    const shown = await now(size);
    if (shown !== seen) sinceMs = performance.now();
    seen = shown;
  }
  return seen;
}
