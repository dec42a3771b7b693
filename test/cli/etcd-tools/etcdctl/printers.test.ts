import { expect, it } from 'vitest';
import { printedBlocks } from '../../../../src/cli/etcd-tools/etcdctl/printers/answer.ts';
import { rangeResponse } from '../../../../src/etcd/proto/etcdserverpb-kv-tables.ts';
import { keyValue } from '../../../../src/etcd/proto/mvccpb.ts';
import { defaultRelease } from '../../../../src/etcd/releases.ts';

it.each(['json', 'simple', 'fields'] as const)(
  'all of an answer never has to fit into one string as %s',
  async (format) => {
    const kv = keyValue.create({ key: Buffer.from('name'), value: Buffer.alloc(1_000_000, 'x') });
    const response = rangeResponse.create({ kvs: new Array(6).fill(kv), count: 6 });
    const style = { release: defaultRelease, isHex: false, isValueOnly: false };
    const blocks = [...(await printedBlocks(format, '/etcdserverpb.KV/Range', response, {}, style))];
    expect(blocks.length).toBeGreaterThan(2);
    expect(Math.max(...blocks.map(({ length }) => length))).toBeLessThan(3_000_000);
  },
);
