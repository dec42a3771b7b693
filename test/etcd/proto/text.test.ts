import { describe, expect, it } from 'vitest';
import { txnRequest } from '../../../src/etcd/proto/etcdserverpb-kv-tables.ts';
import { alarmRequest } from '../../../src/etcd/proto/etcdserverpb-maintenance.ts';
import { printText } from '../../../src/etcd/proto/text.ts';

/** The texts were printed by etcd 3.6.5's own messages. */
describe('the text form of a message', () => {
  it('names enums, and shows numbers without a name', () => {
    const alarm = { action: 7, memberId: 17767816877210000001n, alarm: 1 };
    expect(printText(alarmRequest, alarm)).toBe('action:7 memberID:17767816877210000001 alarm:NOSPACE ');
  });

  it('shows nested messages, and bytes as quoted octets', () => {
    const hex = '0a0b10031a0500ff225c202000121912170a03666f6f1205610a0d097f18fbffffffffffffffff0112022200';
    expect(printText(txnRequest, txnRequest.decode(Buffer.from(hex, 'hex')))).toBe(
      'compare:<target:VALUE key:"\\000\\377\\"\\\\ " version:0 > ' +
        'success:<request_put:<key:"foo" value:"a\\n\\r\\t\\177" lease:-5 > > success:<request_txn:<> > ',
    );
  });
});
