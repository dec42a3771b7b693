import { Cursor } from '../sql/cursor.ts';
import type { Packet } from './packets.ts';
import { command, fullPacketBytes, headerBytes } from './packets.ts';

const marker = { ok: 0, localFile: 0xfb, eof: 0xfe, error: 0xff } as const;
/** MariaDB reports progress in an error packet with this code. */
const progressCode = 0xffff;
export const serverStatus = {
  inTransaction: 1,
  moreResults: 8,
  cursorExists: 0x40,
  noBackslashEscapes: 0x200,
} as const;

/** What a command gets: results, rows without columns, a prepared statement, a login dialogue, or one packet. */
export type ResponseShape = 'results' | 'rows' | 'prepared' | 'login' | 'packet';

/** `ResultReader` needs no more of a packet. */
export const responseHeadBytes = 256;

const shapes: ReadonlyMap<number, ResponseShape | null> = new Map([
  [command.query, 'results'],
  [command.execute, 'results'],
  [command.bulkExecute, 'results'],
  [command.prepare, 'prepared'],
  [command.fetch, 'rows'],
  [command.fieldList, 'rows'],
  [command.changeUser, 'login'],
  [command.resetConnection, 'login'],
  [command.sendLongData, null],
  [command.close, null],
  [command.quit, null],
]);

/** Returns null for a command without a response. */
export function shapeOf(code: number): ResponseShape | null {
  const shape = shapes.get(code);
  return shape === undefined ? 'packet' : shape;
}

export interface Success {
  readonly type: 'ok' | 'rows';
  /** Affected or returned. */
  readonly rows: number;
  /** The value of an AUTO_INCREMENT column in hexadecimal, because it has 64 bits. Null if it is 0. */
  readonly insertId: string | null;
  readonly status: number;
  readonly warnings: number;
  /** Contains a text such as `Rows matched: 1  Changed: 0  Warnings: 0`. */
  readonly info: string;
}

export type MysqlResult =
  | Success
  | { readonly type: 'error'; readonly code: number }
  | { readonly type: 'prepared'; readonly id: number }
  /** The caller now sends a file, and the result follows. */
  | { readonly type: 'local-file' }
  | { readonly type: 'done' };

export class ResultReader {
  /** False with CLIENT_DEPRECATE_EOF. */
  hasEofPackets = true;
  /** The definitions of columns or parameters that are still to come. */
  #packetsToSkip = 0;
  #awaitsColumnsEnd = false;
  /** Null outside of a result set. */
  #rows: number | null = null;

  /** Returns null unless the packet completes a result. `shape` is undefined if no command is pending. */
  read({ head, bytes }: Packet, shape: ResponseShape | undefined): MysqlResult | null {
    const first = head[headerBytes];
    if (this.#packetsToSkip > 0) {
      this.#packetsToSkip--;
      return null;
    }
    if (shape === undefined) return null;
    if (first === marker.error) return this.#error(head.readUInt16LE(headerBytes + 1));
    if (shape === 'packet' || shape === 'login')
      return shape === 'packet' || first === marker.ok ? { type: 'done' } : null;
    if (shape === 'rows') this.#rows ??= 0;
    if (this.#rows !== null && (first !== marker.eof || bytes === fullPacketBytes)) {
      this.#rows++;
      return null;
    }
    const body = new Cursor(head, headerBytes + 1);
    if (this.#rows !== null) return this.#eof(body, this.#rows);
    if (shape === 'prepared') return this.#prepared(body);
    if (first === marker.ok) return readOk(body);
    if (first === marker.localFile) return { type: 'local-file' };
    this.#beginRows(new Cursor(head, headerBytes));
    return null;
  }

  #beginRows(body: Cursor): void {
    const columns = body.lengthEncoded();
    // A further byte says whether the definitions follow, or the caller has cached them.
    this.#packetsToSkip = body.remaining > 0 && body.uintLE(1) === 0 ? 0 : columns;
    this.#awaitsColumnsEnd = this.hasEofPackets;
    this.#rows = 0;
  }

  #eof(body: Cursor, rows: number): Success | null {
    const { warnings, status } = this.hasEofPackets
      ? { warnings: body.uintLE(2), status: body.uintLE(2) }
      : readOk(body);
    const rowsFollow = this.#awaitsColumnsEnd && (status & serverStatus.cursorExists) === 0;
    this.#awaitsColumnsEnd = false;
    if (rowsFollow) return null;
    this.#rows = null;
    return { type: 'rows', rows, insertId: null, status, warnings, info: '' };
  }

  #prepared(body: Cursor): MysqlResult {
    const id = body.uintLE(4);
    for (const count of [body.uintLE(2), body.uintLE(2)])
      this.#packetsToSkip += count > 0 && this.hasEofPackets ? count + 1 : count;
    return { type: 'prepared', id };
  }

  #error(code: number): MysqlResult | null {
    if (code === progressCode) return null;
    this.#rows = null;
    return { type: 'error', code };
  }
}

function readOk(body: Cursor): Success {
  const [rows, id] = [body.lengthEncoded(), body.lengthEncodedBytes().toString('hex')];
  return {
    type: 'ok',
    rows,
    insertId: /[^0]/.test(id) ? id : null,
    status: body.uintLE(2),
    warnings: body.uintLE(2),
    info: body.text(),
  };
}
