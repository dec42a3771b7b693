// A client as Sentinel's manual describes it: it asks its sentinel for the primary, and stays there until a command fails.
import { execFileSync } from 'node:child_process';
import { createInterface } from 'node:readline';

const ask = (port, ...words) => String(execFileSync('valkey-cli', ['-e', '-p', port, ...words])).match(/.+/g) ?? [];
const findPrimary = () => ask(process.env.NODE_PORT, 'sentinel', 'get-master-addr-by-name', 'shop')[1];

// An error ends this program, and clusterctl starts another.
const primary = findPrimary();
for await (const line of createInterface(process.stdin)) {
  const { op, key, value } = JSON.parse(line);
  if (op === 'add') ask(primary, 'sadd', key, value);
  console.log(JSON.stringify(op === 'add' ? {} : { value: ask(findPrimary(), 'smembers', key) }));
}
