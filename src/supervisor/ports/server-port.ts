/**
 * Finds and replaces the port in the command of a well-known web server, as in `bin/rails server -p 3000`. Other
 * programs are left alone: in `psql -p 5432`, the same flag names the port of another process. Pure.
 */

const servers =
  /(?:^|[\s/])(?:rails s(?:erver)?|puma|rackup|g?unicorn|uvicorn|daphne|flask|artisan serve|next (?:dev|start))/;
/** Matches further arguments of the same command. */
const args = /(?:\s+[^\s;&|#]+)*?\s+/;
const host = /(?:(?:tcp:\/\/)?(?:[\w.]*|\[[\d:]+\]):)?/;
const port = /([1-9]\d{3,4})(?![\w.:])/;

/** The first group is what precedes the port, and the second is the port. */
const patterns = [
  `(${servers.source}${args.source}(?:-[pb] *|--(?:port|bind)[ =])["']?${host.source})${port.source}`,
  `(\\srunserver(?:_plus)?${args.source}["']?${host.source})${port.source}`,
  `(^(?:env +)?(?:\\w+=\\S* +)*PORT=)${port.source}`,
].map((source) => new RegExp(source));

/** Returns null if the command is not that of a known web server, or has no literal port. */
export function serverPort(command: string): number | null {
  const [, , digits] = findPort(command) ?? [];
  return digits === undefined ? null : Number(digits);
}

/** Replaces the port that `serverPort` finds, if any. */
export function withServerPort(command: string, newPort: number): string {
  const match = findPort(command);
  if (match === null) return command;
  const { input, index, 0: matched, 1: prefix } = match;
  return `${input.slice(0, index)}${prefix}${newPort}${input.slice(index + matched.length)}`;
}

function findPort(command: string): RegExpExecArray | null {
  // In a container, the port is not one of this machine.
  if (/\b(?:docker|podman|kubectl|ssh)\b/.test(command)) return null;
  // Django ignores PORT, and defaults to 8000.
  const explicit = command.replace(/(?:manage\.py|django-admin) runserver(?:_plus)?(?=(?: +--\S+)* *$)/, '$& 8000');
  return patterns.map((pattern) => pattern.exec(explicit)).find((match) => match !== null) ?? null;
}
