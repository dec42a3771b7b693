// POST /GUARD/ID makes a write that depends on a read. The guards whose names begin with "no" are missing.
const load = (name) => require(`${process.env.SQL_DRIVERS}/${name}`);
const url = process.env.STORE_URL;
const isPostgres = url.startsWith('postgres');
const isRedis = url.startsWith('redis');
const pool = isRedis
  ? null
  : isPostgres
    ? new (load('pg').Pool)({ connectionString: url })
    : load('mysql2/promise').createPool(url);
const redis = isRedis ? new (load('ioredis'))(url) : null;

async function transaction(work, isolation = 'read committed') {
  const client = await (isPostgres ? pool.connect() : pool.getConnection());
  const sql = async (text) => {
    const result = await client.query(text);
    return isPostgres
      ? { row: result.rows[0], count: result.rowCount }
      : { row: result[0][0], count: result[0].affectedRows };
  };
  try {
    const start = ['begin', `set transaction isolation level ${isolation}`];
    for (const text of isPostgres ? start : start.reverse()) await sql(text);
    await work(sql);
    await sql('commit');
  } catch (error) {
    await sql('rollback');
    throw error;
  } finally {
    client.release();
  }
}

const retried = (work) => work().catch(work).catch(work);
const register = (table) => (id) =>
  transaction(async (sql) => {
    if ((await sql(`select login from ${table} where login = ${id}`)).row) throw new Error('taken');
    await sql(`insert into ${table} (login) values (${id})`);
  });
const increment = ({ lock = '', hasVersion, isolation }) =>
  transaction(async (sql) => {
    const { n, version } = (await sql(`select n, version from totals where id = 1 ${lock}`)).row;
    const { count } = await sql(
      `update totals set n = ${n + 1}, version = ${version + 1} where id = 1 ${hasVersion ? `and version = ${version}` : ''}`,
    );
    if (count === 0) throw new Error('changed');
  }, isolation);
const overwrite = async () => redis.set('total', Number(await redis.get('total')) + 1);

const guards = {
  noindex: register('users'),
  index: register('unique_users'),
  nolock: () => increment({}),
  lock: () => increment({ lock: 'for update' }),
  version: () => increment({ hasVersion: true }),
  serializable: () => retried(() => increment({ isolation: 'serializable' })),
  relative: () => transaction((sql) => sql('update totals set n = n + 1 where id = 1')),
  nowatch: overwrite,
  watch: () =>
    retried(async () => {
      const own = redis.duplicate();
      try {
        await own.watch('total');
        const total = Number(await own.get('total'));
        if (
          (await own
            .multi()
            .set('total', total + 1)
            .exec()) === null
        )
          throw new Error('changed');
      } finally {
        own.disconnect();
      }
    }),
  async nofencescript(id) {
    if ((await redis.eval("return redis.call('set', KEYS[1], ARGV[1], 'PX', 3000, 'NX')", 1, 'turn', id)) === null)
      throw new Error('busy');
    await overwrite().finally(() => redis.eval("return redis.call('del', KEYS[1])", 1, 'turn'));
  },
  async nowatchdocument(id) {
    const ids = JSON.parse(await redis.get('document')) ?? [];
    await redis.set('document', JSON.stringify([...ids, `${id} ${Date.now()}`]));
  },
  async nofence(id) {
    if ((await redis.set('turn', id, 'PX', 3_000, 'NX')) === null) throw new Error('busy');
    await overwrite().finally(() => redis.del('turn'));
  },
};

require('node:http')
  .createServer((request, response) => {
    const [, guard, id] = request.url.split('/');
    guards[guard](Number(id)).then(
      () => response.end(),
      (error) => response.writeHead(409).end(error.message),
    );
  })
  .listen(process.env.PORT, '127.0.0.1');
