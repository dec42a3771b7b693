// Waits until a standby is synchronous, because Patroni promotes no other.
import { setTimeout as sleep } from 'node:timers/promises';
import { apiPorts, query } from './client.mjs';

const isSynchronous = async (port) => (await fetch(`http://127.0.0.1:${port}/synchronous`)).ok;
while (!(await Promise.all(apiPorts.map(isSynchronous))).includes(true)) await sleep(200);
await query('create table if not exists orders (id text primary key, state text)');
