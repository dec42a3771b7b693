// Writes a row with TypeORM for each request. Usage: server.cjs [verify]
const { createServer } = require('node:http');
const { DataSource } = require('typeorm');

const verify = (client, done) =>
  client.query('SELECT pg_is_in_recovery() AS standby', (error, result) =>
    done(error ?? (result.rows[0].standby ? new Error('a standby') : undefined)),
  );

const extra = process.argv[2] === 'verify' ? { verify } : {};
void new DataSource({ type: 'postgres', url: process.env.DATABASE_URL, extra }).initialize().then((source) =>
  createServer((_, response) =>
    source.query('insert into writes values (1)').then(
      () => response.end(),
      (error) => response.writeHead(500).end(error.message),
    ),
  ).listen(process.env.PORT),
);
