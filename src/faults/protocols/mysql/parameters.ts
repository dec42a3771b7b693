/** Reads parameters and query attributes in MySQL's binary format. Pure. */
import { binaryTimestamp, nullParameter } from '../sql/change.ts';
import type { Cursor } from '../sql/cursor.ts';

/** By type code. The values of all other types begin with their length. */
const fixedBytes: Readonly<Record<number, number>> = { 1: 1, 2: 2, 3: 4, 4: 4, 5: 8, 6: 0, 8: 8, 9: 4, 13: 2 };
const typeCode = { long: 3, double: 5, timestamp: 7, longLong: 8, dateTime: 12 } as const;

export interface ParameterState {
  /** A caller may send the types only with the first execution. */
  types: readonly number[];
  /** The indexes of the parameters that COM_STMT_SEND_LONG_DATA has sent, and that the execution leaves out. */
  readonly streamed: Set<number>;
}

/** Reads from the bitmap of nulls on, and updates `state`. Parameters beyond the end of `body` are empty. */
export function readParameters(body: Cursor, count: number, hasNames: boolean, state: ParameterState): string[] {
  if (count === 0) return [];
  const nulls = body.bytes(Math.ceil(count / 8));
  if (body.uintLE(1) === 1)
    state.types = Array.from({ length: count }, () => {
      const type = body.uintLE(2) & 0xff;
      if (hasNames) body.bytes(body.lengthEncoded());
      return type;
    });
  return state.types.map((type, index) => {
    if (state.streamed.delete(index)) return '';
    if ((nulls[index >> 3] ?? 0) & (1 << (index & 7))) return nullParameter;
    return body.remaining === 0 ? '' : textOf(type, body.bytes(fixedBytes[type] ?? body.lengthEncoded()));
  });
}

/** Moves `body` behind the attributes with which a query begins. */
export function afterAttributes(body: Cursor): Cursor {
  const [count, _sets] = [body.lengthEncoded(), body.lengthEncoded()];
  readParameters(body, count, true, { types: [], streamed: new Set() });
  return body;
}

function textOf(type: number, bytes: Buffer): string {
  if (type === typeCode.timestamp || type === typeCode.dateTime) return binaryTimestamp;
  if (type === typeCode.long && bytes.length === 4) return String(bytes.readInt32LE());
  if (type === typeCode.longLong && bytes.length === 8) return String(bytes.readBigInt64LE());
  return type === typeCode.double && bytes.length === 8 ? String(bytes.readDoubleLE()) : bytes.toString('latin1');
}
