// Each writer tries five times a second, and prints its name and `written` or `failed`. Usage: writers.cjs PORT
const mysql = require('mysql2/promise');
const { Sequelize } = require('sequelize');
const { DataSource } = require('typeorm');

const url = `mysql://app:pw@127.0.0.1:${process.argv[2]}/shop`;
const insert = 'insert into orders values (1)';

async function repeat(name, write) {
  for (;;) {
    console.log(
      name,
      await write().then(
        () => 'written',
        () => 'failed',
      ),
    );
    await new Promise((resolve) => setTimeout(resolve, 200));
  }
}

/** `use` gets a connection of a pool of its own, and may destroy it. */
function pooled(name, use) {
  const pool = mysql.createPool(url);
  return repeat(name, async () => {
    const connection = await pool.getConnection();
    await use(connection).finally(() => connection.release());
  });
}

const checking = (question, isReplica) => async (connection) => {
  const [[row]] = await connection.query(question);
  if (!isReplica(row)) return connection.query(insert);
  connection.destroy();
  throw new Error('a replica');
};

const plain = mysql.createPool(url);
void repeat('mysql2-query', () => plain.query(insert));
void pooled('mysql2-connection', (connection) => connection.query(insert));
void pooled('mysql2-reset', (connection) => connection.reset().then(() => connection.query(insert)));
void pooled('mysql2-read-write', async (connection) => {
  for (const sql of ['start transaction read write', insert, 'commit']) await connection.query(sql);
});
void pooled('mysql2-error', (connection) =>
  connection.query(insert).catch((error) => {
    if (error.errno === 1290 && error.message.includes('--read-only')) connection.destroy();
    throw error;
  }),
);
void pooled(
  'mysql2-variable',
  checking('select @@read_only', (row) => row['@@read_only'] === 1),
);
void pooled(
  'mysql2-innodb',
  checking('select @@innodb_read_only', (row) => row['@@innodb_read_only'] === 1),
);
void pooled(
  'mysql2-show',
  checking("show variables like 'read_only'", (row) => row.Value === 'ON'),
);

async function afterConnect(connection) {
  const [[{ replica }]] = await connection.promise().query('select @@global.read_only as replica');
  if (!replica) return;
  connection.end();
  throw new Error('a replica');
}

for (const [name, hooks] of [
  ['sequelize-default', {}],
  ['sequelize-hook', { afterConnect }],
]) {
  const database = new Sequelize(url, { logging: false, hooks });
  void repeat(name, () => database.query(insert));
}

const dropping = {
  afterQuery({ error, queryRunner }) {
    if (error?.errno === 1290) queryRunner.databaseConnection.destroy();
  },
};

for (const [name, subscribers] of [
  ['typeorm-default', []],
  ['typeorm-subscriber', [dropping]],
])
  void new DataSource({ type: 'mysql', url }).initialize().then((source) => {
    source.subscribers.push(...subscribers);
    return repeat(name, () => source.query(insert));
  });
