/** What the result of a scenario says about a traced data folder. Pure. */
import { type FileCall, noLossLine, type Period, unaimedCutLine } from '../../faults/model/file-call.ts';

export interface DiskResult {
  readonly process: string;
  /** Lines about its last power failure, aimed kill or disk error: the calls before it, and what the files lost. */
  readonly cut: readonly string[];
  /** The data files whose unsynced writes a power failure could not take back. */
  readonly untested: readonly string[];
  /** Its file calls, in their order. Only a scenario with `fileCalls: true` has them. */
  readonly periods?: readonly { readonly period: Period; readonly calls: readonly FileCall[] }[] | undefined;
  /** With `periods`: the calls between its first start and the steps, while the load makes its first pass. */
  readonly firstPass?: readonly FileCall[] | undefined;
}

export function cutLines(disks: readonly DiskResult[] = []): readonly string[] {
  return disks.flatMap(({ process, cut }) =>
    cut.length === 0 ? [] : [`the disk of ${process}:`, ...cut.map((line) => `  ${line}`)],
  );
}

/** How many calls before an aimed cut or a disk error the terminal shows. */
const tellingCallsMax = 5;

/**
 * Returns those of the lines that can explain a failure. An aimed cut or a disk error keeps its last calls, because
 * their order may be the bug. Any other cut keeps only what the files have lost.
 */
export function tellingCutLines(disks: readonly DiskResult[]): readonly string[] {
  const aimed = disks
    .filter(({ cut }) => !cut.includes(unaimedCutLine))
    .map((disk) => {
      const cutAt = disk.cut.findIndex((line) => line.startsWith('--- '));
      return { ...disk, cut: disk.cut.slice(Math.max(0, cutAt - tellingCallsMax)) };
    });
  const losses = disks
    .filter(({ cut }) => cut.includes(unaimedCutLine) && !cut.includes(noLossLine))
    .map(({ process, cut }) => `the disk of ${process}: ${cut.slice(cut.indexOf(unaimedCutLine) + 1).join('; ')}`);
  return [...cutLines(aimed), ...losses];
}
