/** Reads an answer in HTTP/1, as far as it has arrived. Texts have one character for each byte. Pure. */

export interface PartialAnswer {
  readonly status: number;
  /** Null while the headers are incomplete. Empty if there is no such header. */
  readonly location: string | null;
  /** Null while it is incomplete. A stream of events has no end, so it counts as empty. */
  readonly body: string | null;
}

/** Matches answers such as "103 Early Hints", which come before the real one. */
const interim = /^(?:HTTP\/1\.\d 10[02-9].*?\r?\n\r?\n)+/s;

/** Returns null until there is a status. `isClosed` says that nothing more will arrive. */
export function readAnswer(received: string, isClosed: boolean): PartialAnswer | null {
  const text = received.replace(interim, '');
  const status = Number(/^HTTP\/1\.\d (?!10[02-9])(\d{3})\b/.exec(text)?.[1]);
  if (Number.isNaN(status)) return null;
  const [head] = /^.*?\r?\n\r?\n/s.exec(text) ?? [];
  if (head === undefined) return { status, location: null, body: null };
  const header = (name: string) => new RegExp(`^${name}:(.*)`, 'im').exec(head)?.[1]?.trim() ?? '';
  const rest = text.slice(head.length);
  const length = status === 204 || status === 304 ? 0 : Number.parseInt(header('content-length'), 10);
  let body = isClosed ? rest : null;
  if (/^text\/event-stream\b/i.test(header('content-type'))) body = '';
  else if (/chunked$/i.test(header('transfer-encoding'))) body = unchunked(rest);
  else if (length >= 0) body = rest.length < length ? null : rest.slice(0, length);
  return { status, location: header('location'), body };
}

/** Returns null unless the last chunk has arrived. */
function unchunked(text: string): string | null {
  const sizeLine = /(?:\r\n)?([\da-f]{1,8})(?:[; \t].*)?\r\n/iy;
  let body = '';
  for (let found = sizeLine.exec(text); found !== null; found = sizeLine.exec(text)) {
    const size = Number.parseInt(found[1] ?? '', 16);
    if (size === 0) return body;
    body += text.slice(sizeLine.lastIndex, sizeLine.lastIndex + size);
    sizeLine.lastIndex += size;
  }
  return null;
}
