import { expect, it } from 'vitest';
import type { Request } from '../../../src/chaos/history/workloads/history.ts';
import { Padding } from '../../../src/chaos/load/workloads/padding.ts';

it('pads the marked values for the store, and takes only a whole padding off again', async () => {
  const padding = new Padding(3);
  const sent: Request[] = [];
  const ask = async (request: Request) => {
    sent.push(request);
    return { type: 'ok', value: ['1xxx', '2', '1xx'] } as const;
  };
  const connection = padding.around({ name: 'a', connect: () => ({ ask, close: async () => {} }) }).connect('outside');
  await connection.ask(padding.mark({ type: 'write', key: 'k', value: '1' }));
  const reply = await connection.ask({ type: 'cas', key: 'k', value: '2', expected: '1' });
  expect(sent).toMatchObject([{ value: '1xxx' }, { value: '2', expected: '1xxx' }]);
  expect(reply).toMatchObject({ value: ['1', '2', '1xx'] });
});
