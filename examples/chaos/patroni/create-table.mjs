// Waits until a standby is synchronous, because Patroni promotes no other.
import { execFileSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';

const addresses = (port) => ['DB1', 'DB2'].map((name) => `127.0.0.1:${process.env[`CLUSTERCTL_PORT_${name}${port}`]}`);
const isSynchronous = async (api) => (await fetch(`http://${api}/synchronous`)).ok;
while (!(await Promise.all(addresses('').map(isSynchronous))).includes(true)) await sleep(200);
const primary = `postgresql://postgres@${addresses('_SQL').join()}/postgres?target_session_attrs=read-write`;
execFileSync('psql', ['-X', '-c', 'create table if not exists orders (id bigint primary key)', primary]);
