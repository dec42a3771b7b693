/** What the observer needs of a member of any cluster. `ObservedMember` is this for an etcd, and `DeclaredMember` for all others. */
import type { ProcessSpec } from '../process/spec.ts';
import type { RoleSample } from './claims.ts';
import type { MemberFacts } from './model.ts';

/** How a link looks from a member. */
export interface LinkView {
  readonly up: boolean | null;
  readonly rttMs: number | null;
}

export interface MemberSource {
  /** The same object for as long as nothing changes. */
  readonly facts: MemberFacts;
  /** What it reports about its peers, keyed by member id. */
  readonly links: ReadonlyMap<string, LinkView>;
  /** Called when a new instance runs. */
  started(spec: ProcessSpec): void;
  /** Called when the instance has ended. Nothing is reported until the next start. */
  exited(): void;
  /** Called when the process is suspended, and when it goes on. */
  setPaused?(isPaused: boolean): void;
  /** Reads a block of whole lines of its output. */
  readLog(block: Buffer): void;
}

export interface SourceListener {
  /** The facts about the member have changed. */
  onFacts(): void;
  onSample(sample: RoleSample): void;
}
