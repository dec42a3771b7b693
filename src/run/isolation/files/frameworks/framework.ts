/** What a test needs to know of a web framework to keep it from the files of development. */

export interface Framework {
  /** A file that every project has, relative to its root. */
  readonly marker: string;
  /** Matches a command that runs the framework, in whatever folder. */
  readonly commands: RegExp;
  /** The file of the folder `preload` that the interpreter loads. */
  readonly hook: string;
  /** Returns the framework's own variables for one process. `prefix` begins a path that no other process has. */
  variables(prefix: string): Readonly<Record<string, string>>;
}
