// Makes one deposit, and exits with 1 unless the balance in etcd has grown by just that much.
import { read } from './etcd.mjs';

const before = await read('balance');
await fetch(`http://127.0.0.1:${process.env.CLUSTERCTL_PORT_APP}/?amount=10`, { method: 'POST' });
const after = await read('balance');
console.log(`a deposit of 10 has changed the balance by ${after - before}`);
process.exitCode = after - before === 10 ? 0 : 1;
