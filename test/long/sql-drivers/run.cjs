// run.cjs DRIVER PORT: like run.py, for the drivers in NODE_PATH. They prepare each statement, and mariadb pipelines them.
const { readFileSync } = require('node:fs');

const [name, port] = process.argv.slice(2);
const driver = require(name);
const address = { host: '127.0.0.1', port: Number(port), user: 'app', database: 'app' };
const ignore = () => {};

async function run(session) {
  const connection = name === 'pg' ? new driver.Client(address) : await driver.createConnection(address);
  connection.on('error', ignore);
  if (name === 'pg') await connection.connect();
  const execute = ([sql, values]) =>
    name === 'pg' ? connection.query(sql, values) : connection.execute(sql.replace(/\$\d/g, '?'), values);
  for (const batch of session) await Promise.allSettled(batch.map(execute));
  await connection.end();
}

async function main() {
  for (const session of JSON.parse(readFileSync(0, 'utf8'))) await run(session).catch(ignore);
}

void main();
