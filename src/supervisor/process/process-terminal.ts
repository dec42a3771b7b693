/** The terminal or standard input of a process, for those who look at it or type into it. It outlives the instances of the process. */
import type { GroupLeader, ScreenListener, TerminalSize, TerminalViewer } from './leader.ts';
import { type TerminalLeader, usualSize } from './on-terminal.ts';

type OpenTerminal = Pick<TerminalLeader, 'watch' | 'watchScreen' | 'resize'>;

export class ProcessTerminal {
  /** Null while the process does not run on a terminal. */
  #open: OpenTerminal | null = null;
  /** Null while no instance runs. */
  #leader: Pick<GroupLeader, 'type'> | null = null;
  #size = usualSize;
  readonly #viewers = new Set<TerminalViewer>();
  /** The size of a viewer's own terminal, which counts until the last viewer has left. */
  #viewerSize: TerminalSize | null = null;
  #isWanted = false;

  /** Whether the process runs on a terminal. */
  get isOpen(): boolean {
    return this.#open !== null;
  }

  /** Whether the process gets a terminal whatever its spec says. */
  get isWanted(): boolean {
    return this.#isWanted;
  }

  /** The size for the next start. */
  get size(): TerminalSize {
    return this.#viewerSize ?? this.#size;
  }

  /** Gives the process a terminal from the next start on. `loadTerminals` must have succeeded. */
  want(): void {
    this.#isWanted = true;
  }

  /** Types into the terminal, or else writes to the pipe. Returns false if the process takes no input now. */
  type(text: string): boolean {
    return this.#leader?.type?.(text) ?? false;
  }

  /** Shows it to somebody, until the returned function is called. Returns null if there is none. */
  watch(viewer: TerminalViewer): (() => void) | null {
    const leave = this.#open?.watch(viewer);
    if (leave === undefined) return null;
    this.#viewers.add(viewer);
    return () => {
      leave();
      this.#viewers.delete(viewer);
      if (this.#viewers.size === 0 && this.#viewerSize !== null) this.resize(this.#size);
    };
  }

  /** Reports the screen of the running instance, until the returned function is called. Null if it has no terminal. */
  watchScreen(listener: ScreenListener): (() => void) | null {
    return this.#open?.watchScreen(listener) ?? null;
  }

  /** Changes its size, now and after each start. */
  resize(size: TerminalSize): void {
    this.#size = size;
    this.#viewerSize = null;
    this.#open?.resize(size);
  }

  /** Changes its size until the last viewer has left. */
  resizeForViewer(size: TerminalSize): void {
    this.#viewerSize = size;
    this.#open?.resize(size);
  }

  /** Call this when an instance starts or is gone. Null means that there is no terminal. */
  replace(terminal: OpenTerminal | null, leader: Pick<GroupLeader, 'type'> | null = null): void {
    this.#leader = leader;
    this.#open = terminal;
  }
}
