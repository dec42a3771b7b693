/** Runs the commands of quorum transcripts: they print which index, or which vote, a majority or a joint quorum arrives at. */
import { jointVote, sortedIds } from '../../../../src/server/raft/quorum/joint.ts';
import { majorityIndex, type VoteResult } from '../../../../src/server/raft/quorum/majority.ts';
import { id, valuesOf } from './arguments.ts';
import type { Block } from './data-driven.ts';

type Ids = readonly bigint[];
type Acked = ReadonlyMap<bigint, number>;

/** Runs `committed` or `vote`. A plain majority is a joint quorum whose outgoing half is empty. */
export function runQuorumCommand(block: Block): string {
  const half = (key: string): Ids => valuesOf(block, key).flatMap((text) => (text === 'zero' ? [] : id(text)));
  const [incoming, outgoing] = [half('cfg'), half('cfgj')];
  // The inputs belong to the voters in the order in which these are first mentioned. `_` stands for no answer.
  const voters = [...new Set([...incoming, ...outgoing])];
  const inputs = valuesOf(block, block.command === 'vote' ? 'votes' : 'idx');
  if (inputs.length !== voters.length) throw new Error(`${inputs.length} inputs for ${voters.length} voters`);
  const answers = <T>(parse: (text: string) => T): Map<bigint, T> =>
    new Map(voters.flatMap((voter, at) => (inputs[at] === '_' ? [] : [[voter, parse(inputs[at] ?? '')]])));
  if (block.command === 'vote') return `${voteNames[jointVote({ incoming, outgoing }, answers(parseVote))]}\n`;
  const acked = answers((text) => Number(id(text)));
  const index = Math.min(...[incoming, outgoing].map((ids) => majorityIndex(ids.map((one) => acked.get(one) ?? 0))));
  return `${describe(sortedIds(voters), acked)}${Number.isFinite(index) ? index : '∞'}\n`;
}

const voteNames: Readonly<Record<VoteResult, string>> = { pending: 'VotePending', lost: 'VoteLost', won: 'VoteWon' };

function parseVote(text: string): boolean {
  if (text !== 'y' && text !== 'n') throw new Error(`unknown vote: ${text}`);
  return text === 'y';
}

/** Draws how much each voter has acknowledged, by rank. */
function describe(voters: Ids, acked: Acked): string {
  if (voters.length === 0) return '<empty majority quorum>';
  const size = voters.length;
  const indexOf = (voter: bigint): number => acked.get(voter) ?? 0;
  const ranked = voters.toSorted((a, b) => indexOf(a) - indexOf(b));
  const lines = voters.map((voter) => {
    // Of several voters with the same index, only the first has a bar.
    const rank = ranked.findIndex((other) => indexOf(other) === indexOf(voter));
    const bar = ranked[rank] === voter ? rank : 0;
    const drawing = acked.has(voter) ? `${'x'.repeat(bar)}>${' '.repeat(size - bar)}` : `?${' '.repeat(size)}`;
    return `${drawing} ${String(indexOf(voter)).padStart(5)}    (id=${voter})\n`;
  });
  return `${' '.repeat(size)}    idx\n${lines.join('')}`;
}
