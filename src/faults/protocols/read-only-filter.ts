/** What the filters have in common that make one connection to a primary look like a connection to a standby. Pure. */
import type { ReadOnlyObstacle } from '../../supervisor/observe/model.ts';

/** Each method takes a chunk, and returns the bytes that take the chunk's place. There may be none. */
export interface ReadOnlyFilter {
  up(chunk: Buffer): Buffer;
  down(chunk: Buffer): Buffer;
}

export interface ReadOnlyListener {
  /** The server has accepted a request or refused a write, and the connection is read-only. Called at most once. */
  onReadOnly(): void;
  /** The caller gets a standby's error. The text contains nothing of the request. */
  onError(text: string): void;
  /** The connection is not read-only, or no longer. */
  onObstacle(obstacle: ReadOnlyObstacle): void;
}
