import { deflateSync } from 'node:zlib';
import { expect, it } from 'vitest';
import type { Request } from '../../../src/chaos/history/workloads/history.ts';
import { awaitedPaddingMax, Padding } from '../../../src/chaos/load/workloads/padding.ts';

const burst = { isBurst: true };
const random = { isBurst: false, values: { overwrite: false, hasRandomPadding: true } };
const write = (value: string): Request => ({ type: 'write', key: 'k', value });

/** Connects to a store whose response is `respond` of the values that it has got. */
function connectionTo(padding: Padding, respond: (values: readonly unknown[]) => unknown = () => null) {
  const sent: Request[] = [];
  const ask = async (request: Request) => {
    sent.push(request);
    return { type: 'ok', value: respond(sent.map(({ value }) => value)) } as const;
  };
  const node = padding.around({ name: 'a', connect: () => ({ ask, close: async () => {} }) });
  return { connection: node.connect('outside'), sent };
}

async function valuesSent(padding: Padding, count: number, options: Parameters<Padding['mark']>[1]) {
  const { connection, sent } = connectionTo(padding);
  for (let at = 0; at < count; at++) await connection.ask(padding.mark(write(String(at)), options));
  return sent.map(({ value }) => String(value));
}

it('pads the marked values for the store, and takes only a whole padding off again', async () => {
  const padding = new Padding(3, 1);
  const { connection, sent } = connectionTo(padding, () => ['1xxx', '2', '1xx']);
  await connection.ask(padding.mark(write('1'), burst));
  const reply = await connection.ask({ type: 'cas', key: 'k', value: '2', expected: '1' });
  expect(sent).toMatchObject([{ value: '1xxx' }, { value: '2', expected: '1xxx' }]);
  expect(reply).toMatchObject({ value: ['1', '2', '1xx'] });
});

it('an awaited write without padding: random is sent as it is', async () => {
  expect(await valuesSent(new Padding(3, 1), 2, { isBurst: false })).toEqual(['0', '1']);
});

it('random padding has letters and digits, follows from the seed, and does not compress away', async () => {
  const values = await valuesSent(new Padding(1_000, 7), 10, random);
  expect(values.join('')).toMatch(/^[A-Za-z\d]{10010}$/);
  expect(deflateSync(values.join('')).length).toBeGreaterThan(7_000);
  expect(await valuesSent(new Padding(1_000, 7), 10, random)).toEqual(values);
  expect(await valuesSent(new Padding(1_000, 8), 10, random)).not.toEqual(values);
});

it('a value that comes back with the random padding of another value stays as it is', async () => {
  const padding = new Padding(8, 1);
  const { connection, sent } = connectionTo(padding, ([first, second]) => [first, `1${String(second).slice(1)}`]);
  await connection.ask(padding.mark(write('1'), random));
  const reply = await connection.ask(padding.mark(write('2'), random));
  expect(reply).toMatchObject({ value: ['1', `1${String(sent[1]?.value).slice(1)}`] });
});

it('awaited writes get no padding once they have had 4 MiB', async () => {
  const values = await valuesSent(new Padding(32_768, 1), 130, random);
  expect(values.filter((value) => value.length > 32_768)).toHaveLength(awaitedPaddingMax / 32_768);
  expect(values.slice(-2)).toEqual(['128', '129']);
});
