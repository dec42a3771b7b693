/** The messages between the supervisor and the thread of the fabric. */
import type { LinkRule } from '../link-backend.ts';
import type { FabricLink, FabricMember, FabricObservation } from './fabric.ts';

/** The data that the thread starts with. */
export interface FabricThreadData {
  readonly password: string;
  /** The seed for jitter and losses. */
  readonly seed: number;
}

export type FabricOrder =
  | { readonly op: 'add-members'; readonly members: readonly FabricMember[] }
  | { readonly op: 'set-links'; readonly rules: readonly LinkRule[] }
  | { readonly op: 'probe'; readonly links: readonly FabricLink[] }
  | { readonly op: 'observe' };

/** The answer to an order. Orders are answered one at a time, in order. */
export type FabricAnswer =
  /** The first message of the thread: it is listening. */
  | { readonly type: 'listening'; readonly port: number }
  | { readonly type: 'done' }
  | { readonly type: 'failed'; readonly error: string }
  | { readonly type: 'observed'; readonly links: readonly FabricObservation[] };
