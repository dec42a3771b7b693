// A set in a table, through psql. If psql fails, this program ends, and clusterctl starts another.
import { execFileSync } from 'node:child_process';
import { createInterface } from 'node:readline';

const url = `postgresql://postgres@127.0.0.1:${process.env.NODE_PORT_SQL}/postgres`;
const query = (sql) => String(execFileSync('psql', ['-XAt', '-c', sql, url])).match(/.+/g) ?? [];

for await (const line of createInterface(process.stdin)) {
  const { op, value } = JSON.parse(line);
  if (op === 'read') console.log(JSON.stringify({ value: query('select id from orders') }));
  else if (query('show transaction_read_only')[0] === 'on') console.log('{"failed": "this is a standby"}');
  else {
    query(`insert into orders values (${Number(value)})`);
    console.log('{}');
  }
}
