import { expect, it } from 'vitest';
import { formatAddress, parseConnectionString } from '../../../src/supervisor/services/connection-string.ts';

function parse(text: string) {
  const parsed = parseConnectionString(text);
  if (!parsed.ok) throw new Error(parsed.error);
  return parsed.value;
}

it.each([
  ['5433', 'localhost:5433', '9'],
  ['localhost:6379', 'localhost:6379', 'r:9'],
  ['a:1,[::1]:2', 'a:1 [::1]:2', 'r:9,r:9'],
  ['postgres://u:p@DB/app?sslmode=require', 'db:5432', 'postgres://u:p@r:9/app?sslmode=require'],
  ['postgresql+asyncpg://u:1/#@$&@db:1/app', 'db:1', 'postgresql+asyncpg://u:1/#@$&@r:9/app'],
  ['jdbc:postgresql://db/app?user=a@b', 'db:5432', 'jdbc:postgresql://r:9/app?user=a@b'],
  ['rediss://:p@localhost/0', 'localhost:6379', 'rediss://:p@r:9/0'],
  ['redis:///1', 'localhost:6379', 'redis://r:9/1'],
  ['mongodb://a,b:2/app', 'a:27017 b:2', 'mongodb://r:9,r:9/app'],
  ['sqlserver://db;password=a@b', 'db:1433', 'sqlserver://r:9;password=a@b'],
  ['u:p@tcp(db:1)/app?tls=true', 'db:1', 'u:p@tcp(r:9)/app?tls=true'],
  ['user=u host=db port=1', 'db:1', 'user=u host=r port=9'],
  ['Host=db;Port=1;Password=p', 'db:1', 'Host=r;Port=9;Password=p'],
])('%s has the addresses %s, and only they are replaced', (text, addresses, replaced) => {
  expect(parse(text).addresses.map(formatAddress).join(' ')).toBe(addresses);
  expect(parse(text).replace(() => ({ host: 'r', port: 9 }))).toBe(replaced);
});

it.each([
  ['postgres:///app', '/var/run/postgresql/.s.PGSQL.5432'],
  ['postgres://u@/app?host=/run/pg&port=1', '/run/pg/.s.PGSQL.1'],
  ['postgres://%2Frun%2Fpg/app', '/run/pg/.s.PGSQL.5432'],
  ['host=/run/pg dbname=app', '/run/pg/.s.PGSQL.5432'],
  ['unix://:p@/run/redis.sock?db=1', '/run/redis.sock'],
  ['mysql2://u@localhost/app?socket=/run/my.sock', '/run/my.sock'],
])('%s names the unix socket %s, which gives way to an address only for PostgreSQL', (text, socket) => {
  expect(parse(text).sockets).toContain(socket);
  const replaced = parse(parse(text).replace(() => ({ host: 'r', port: 9 })));
  expect(replaced).toMatchObject(
    socket.includes('PGSQL') ? { addresses: [{ host: 'r', port: 9 }], sockets: [] } : { sockets: [socket] },
  );
});

it.each([
  ['secret', 'expected a URL'],
  ['sqlite:///secret.db', 'no host'],
  ['postgresql+asyncpg://', 'only the scheme'],
  ['custom://u:secret@db', 'no port'],
  ['redis://:secret@db:70000', 'from 1 to 65535'],
  ['mongodb+srv://u:secret@db', '+srv URLs'],
  ['secret'.repeat(2_000), 'at most'],
])('refuses an invalid string without quoting it (%#)', (text, reason) => {
  expect(() => parse(text)).toThrow(reason);
  expect(() => parse(text)).not.toThrow('secret');
});
