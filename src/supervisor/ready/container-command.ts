/** Recognizes commands whose server is a container, and so is not among their child processes. Pure. */

export function usesContainers(command: string): boolean {
  return /\b(?:docker|podman|nerdctl)\b/.test(command);
}

/**
 * Whether a command takes over a container that is already running, as `docker compose up` and `docker start` do.
 * `docker run` creates a container, and `docker compose up -d && rails server` has a server of its own.
 */
export function reusesContainer(command: string): boolean {
  const parts = command.split(/&&|;/).filter((part) => part.trim() !== '');
  const last = parts.at(-1) ?? '';
  const reuses = (part: string) => /^(?:up|start|attach|logs)$/.test(subcommandOf(part));
  return reuses(last) || (/^\s*(?:exec )?(?:sleep|tail) /.test(last) && parts.some(reuses));
}

/**
 * Says what a container client with these arguments does: it `runs` a container in the foreground, or `follows` the
 * output or the exit of one. Null for other subcommands and programs.
 */
export function clientActivity(processCommand: string): 'runs' | 'follows' | null {
  const isClient = /^(?:\S*\/)?(?:(?:python[\d.]*|sh|bash(?: -p)?) \S*\/)?(?:docker|podman|nerdctl)(?:-compose)? /.test(
    processCommand,
  );
  const subcommand = isClient ? subcommandOf(processCommand) : '';
  if (/^(?:run|up|start)$/.test(subcommand)) return 'runs';
  return /^(?:attach|logs|wait|watch)$/.test(subcommand) ? 'follows' : null;
}

function subcommandOf(command: string): string {
  const words = command.split(/[\s'"]+/);
  const client = words.findIndex((word) => /(?:^|\/)(?:docker|podman|nerdctl)(?:-compose)?$/.test(word));
  if (client < 0) return '';
  return words.slice(client).find((word) => /^(?:up|start|attach|logs|run|exec|wait|watch)$/.test(word)) ?? '';
}
