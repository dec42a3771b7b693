import { expect, it } from 'vitest';
import { nullParameter } from '../../../../src/faults/protocols/sql/change.ts';
import { StatementParser } from '../../../../src/faults/protocols/sql/statement.ts';
import type { Dialect } from '../../../../src/faults/protocols/sql/tokens.ts';
import { WriteContext } from '../../../../src/faults/protocols/write-context.ts';
import { actionId } from '../../calls/recorded.ts';

/** Returns the last statement. */
function read(sql: string, parameters: readonly string[] = [], dialect: Dialect = 'postgres') {
  const parser = new StatementParser(
    dialect,
    Object.assign(new WriteContext('salt', actionId, 1_700_000_000_000, String), { comparesColumns: true }),
  );
  return parser.bind(parser.parse(sql).at(-1) ?? expect.fail(), () => parameters);
}

const merge = (actions: string) => `merge into a t using (select $1 as id, 1 as n) s on t.id = s.id ${actions}`;
const upsert = (rows: string) =>
  `insert into a (ref, at, n) ${rows} on conflict (ref, at) do update set n = excluded.n`;

it.each<[Dialect, string, string]>([
  ['postgres', "/* a /* ; */ ; */ INSERT INTO \"public\".\"Order\" VALUES ($a$;$a$, E'\\';', '\\')", 'insert Order'],
  ['postgres', 'insert into shop.a select * from b for update on conflict do nothing', 'insert shop.a'],
  ['postgres', 'insert into a values (1) on conflict (id) do update set n = excluded.n', 'put a'],
  ['postgres', 'with old (id) as (select id from b for update) delete from only a using old', 'delete a'],
  ['postgres', 'prepare p (int) as update a set n = $1; execute p (2)', 'update a'],
  ['postgres', 'copy a (id) from stdin', 'insert a'],
  ['postgres', 'insert into a (n) values (1) on conflict (id) do update set n = excluded.n', 'insert a'],
  ['postgres', 'insert into "a" ("id", n) values (default, 1) on conflict ("id") do update set n = 1', 'insert a'],
  ['postgres', 'insert into a (n) select n from b on conflict (id) do update set n = 1', 'insert a'],
  ['postgres', 'insert into a as x (n, "id") values (1, $1) on conflict (id) do update set n = 1', 'put a'],
  ['postgres', 'insert into a (mail) values ($1) on conflict (lower(mail)) do update set n = 1', 'put a'],
  ['postgres', 'insert into a (n) values (1) on conflict on constraint a_n do update set n = 1', 'put a'],
  ['postgres', 'merge into a using b on a.id = b.id when not matched then insert values (b.id)', 'insert a'],
  ['postgres', 'merge into a using b on a.id = b.id when matched then delete', 'delete a'],
  ['postgres', 'merge into a using b on a.id = b.id when matched then update set n = 1', 'put a'],
  ['mysql', '# ;\ninsert ignore `a` set n = "\\";"', 'insert a'],
  ['mysql', 'delete x from a as x join b on x.id = b.id', 'delete a'],
  ['mysql', 'update a join b on a.id = b.id set a.n = b.n', 'update a'],
  ['mysql-verbatim', "select '\\'; replace into a values (1)", 'put a'],
])('in %s, %s is read as %s', (dialect, sql, expected) => {
  const { verb, target } = read(sql, [], dialect).change?.fields ?? {};
  expect(`${verb} ${target}`).toBe(expected);
});

it.each([
  ['update a set m = 1, "n" = ("a"."n" - $1)', true],
  ['update a set buyer = $1 where id = (select min(id) from a where buyer is null)', true],
  ['with next as (select id from a limit 1) update a set buyer = $1 from next where a.id = next.id', true],
  ['delete from a order by id limit 1', true],
  ['update a set n = coalesce(n, 0) + 1', true],
  ["update a set log = log || 'x'", true],
  ['insert into a values (1) on conflict (id) do update set n = a.n + excluded.n', true],
  ['insert into a values (1) on duplicate key update n = values(n) + 1', undefined],
  ['update a set due = timestampadd(day, 30, due)', true],
  ['update a set flags = flags | 4', undefined],
  [merge('when matched then update set n = s.n when not matched then insert (n) values (s.n)'), undefined],
  [merge('when matched then update set n = s.n + 1'), undefined],
  [merge('when matched and s.n = 0 then do nothing when matched then update set n = t.n + s.n'), true],
  [merge('when matched then update set n = case when s.n > 0 then t.n + 1 end when not matched then do nothing'), true],
  [merge('when matched then delete when not matched then insert values (1)'), true],
  ['update a set n = coalesce($1, n), m = n + 1 where m = m + 0', undefined],
])('%s is relative: %s', (sql, expected) => {
  expect(read(sql).change?.fields.isRelative).toBe(expected);
});

it.each([
  ['seen = now(), updated_at = 1700000000', '', true],
  ['seen = $1', '2026-01-02T03:04:05.678Z', true],
  ['seen = now(), state = $1', 'paid', undefined],
  ['zuletzt = $1', '1700000000123', true],
  ["zuletzt = '20231114221320'", '', true],
  ['last_used = 7', '', undefined],
  ['last_used = $1', '1800000000', undefined],
  ['seen = null', '', undefined],
])('an update of %s with %j is a touch: %s', (assignments, parameter, expected) => {
  expect(read(`update a set ${assignments} where id = 1`, [parameter]).change?.fields.isTouch).toBe(expected);
});

it.each([
  ['update a set meta = meta || $1', '{}', 'concatenation'],
  ['update a set meta = meta || $1, n = n + 1', '{}', undefined],
  ['update a set log = log || $1 where id = (select min(id) from a)', 'x', undefined],
  ['with b as (select id from a limit 1) update a set log = log || $1 from b', 'x', undefined],
  ['insert into a (day) values ($1) on conflict (id, day) do update set n = 1', '1', 'insertion'],
  ['insert into a (ref) values ($1) on conflict (ref) do update set n = 1', nullParameter, 'insertion'],
  ['insert into a (ref) values (null) on conflict (ref) do update set n = 1', '', 'insertion'],
  ['insert into a (ref) values ($1) on conflict (ref) do update set n = 1', 'a', undefined],
  [upsert('values ($1, now(), 5)'), 'a', 'insertion'],
  [upsert('values ($1, current_date, 5)'), 'a', 'insertion'],
  [upsert("values ($1, 'a' || random(), 5)"), 'a', 'insertion'],
  [upsert('values (1, $1, 5)'), '2026-01-02 03:04:05.678', 'insertion'],
  [upsert("values (1, '2026-01-02 03:04:05'::timestamp, 5)"), '', 'insertion'],
  [upsert('select $1, now(), 5'), 'a', 'insertion'],
  [upsert('values ($1, 1, (select max(n) + 5 from a))'), 'a', 'insertion'],
  [upsert('values ($1::character varying(9), cast(-1 as bigint), now())'), 'a', undefined],
  [upsert('values ($1, true, 5)'), 'a', undefined],
  ['insert into a values ($1) on conflict (id) do update set n = 1', 'a', 'insertion'],
  ['insert into a (ref) values ($1) on conflict on constraint a_pkey do update set n = 1', 'a', 'insertion'],
  ['insert into a (ref) values ($1) on conflict on constraint a_pkey do update set n = a.n + 1', 'a', undefined],
  ['insert into a select $1, max(n) + 5 from a on duplicate key update n = values(n)', 'a', 'insertion'],
  ['merge into a using b on a.id = b.id when matched then update set n = b.n', '', 'insertion'],
  [merge('when matched then update set n = s.n'), 'a', undefined],
  [merge('when matched then update set n = s.n'), nullParameter, 'insertion'],
  [merge('when matched then update set n = s.n'), '2026-01-02 03:04:05.678', 'insertion'],
  [merge('and s.at = now() when matched then update set n = s.n'), 'a', 'insertion'],
  [merge('when matched then update set n = s.n').replace('$1', 'gen_random_uuid()'), 'a', 'insertion'],
  [merge('when matched then update set n = random()'), 'a', 'insertion'],
  [merge('when matched then update set n = s.n, at = now()'), 'a', undefined],
  [upsert('values ($1, 1, floor(random() * 9))'), 'a', 'insertion'],
  ['insert into a (id, ref) values (gen_random_uuid(), $1) on conflict (ref) do update set n = 1', 'a', undefined],
  ["update a set ticket = nextval('tickets') where id = $1", 'a', 'insertion'],
  ['update a set uuid = $1, random = lower($1) where id = 1', 'a', undefined],
])('%s with %j has the ambiguity %s', (sql, parameter, expected) => {
  expect(read(sql, [parameter]).change?.fields.ambiguity).toBe(expected);
});

it.each([
  ['done = case when done then false else true end', true],
  ['n = case n when 1 then 2 else 1 end', true],
  ['n = m + 1, m = n + 1', true],
  ['previous = state, state = $1', true],
  ['done = (done = false)', true],
  ['done = done is false', true],
  ['tags = tags[2:]', true],
  ['text = substr(text, 2)', true],
  ['flags = flags # 1', true],
  ["text = format('%s,x', a.text)", true],
  ['flags = flags | 4 & ~1', false],
  ['n = greatest(coalesce(a.n, 0), $1::int)', false],
  ["meta = jsonb_set(meta, '{a}', $1)", false],
  ['n = case when id = 1 then 5 when id = 2 then $1 else n end', false],
  ['n = $1, changed = case when n = $1 then changed else current_timestamp end', false],
  ['n = length(text)', false],
])('a repetition of "set %s" may store another value: %s', (assignments, expected) => {
  const { ambiguity, isRelative } = read(`update a set ${assignments}`, ['1']).change?.fields ?? {};
  expect([ambiguity, isRelative]).toEqual([expected ? 'insertion' : undefined, undefined]);
});

it('the digest of a merge depends on the values in its actions', () => {
  const sql = merge('when matched then update set n = 1 when not matched then insert values ($2)');
  const [a, b] = ['a', 'b'].map((value) => read(sql, ['1', value]).change?.fields);
  expect([a?.key === b?.key, a?.value === b?.value, a?.columns]).toEqual([true, false, ['n']]);
});

it.each<[Dialect, string, string | undefined]>([
  ['postgres', 'select statement_timestamp(), make_interval(1), stddev(n) from a', undefined],
  ['mysql', 'select uuid_to_bin(?), timestampadd(day, 1, now()), sha2(?, 256)', undefined],
  ['postgres', 'select sha2(1)', 'the function sha2'],
  ['postgres', 'select billing.area(1)', 'the function area'],
  ['postgres', 'select lo_unlink(1)', 'the function lo_unlink'],
])('in %s, %s is unchecked as: %s', (dialect, sql, what) => {
  expect(read(sql, [], dialect).unchecked?.what).toBe(what);
});

it('the digests of an update depend on its row and its values, but not on timestamps', () => {
  const fields = (...parameters: string[]) =>
    read('update a set n = $1, at = $2 where id = $3', parameters).change?.fields;
  const first = fields('1', '2026-01-01 00:00:00', '7');
  const equality = (other: typeof first) => [other?.key === first?.key, other?.value === first?.value];
  expect(equality(fields('1', '2026-01-01 00:00:09', '7'))).toEqual([true, true]);
  expect(equality(fields('2', '2026-01-01 00:00:00', '7'))).toEqual([true, false]);
  expect(equality(fields('1', '2026-01-01 00:00:00', '8'))).toEqual([false, true]);
});

it('a write has the ids of actions in its literals and parameters, and no other number', () => {
  const { change } = read(`insert into a values ('p${actionId}', 999999999, $1)`, [`${actionId + 1}@example.org`]);
  expect(change?.fields.actionIds).toEqual([actionId, actionId + 1]);
});

it('an unchecked statement is the same for each job, unless its text or a word among its values differs', () => {
  const identity = (id: string, state: string, column = 'state') =>
    read(`with j as (update jobs set ${column} = $1 where id = '${id}' returning 1) select 1`, [state]).unchecked;
  const done = identity('9', 'done');
  expect(identity('10', 'done')).toEqual({ ...done, table: 'jobs', valueBytes: (done?.valueBytes ?? 0) + 1 });
  expect(identity('9', 'wait')?.statement).not.toBe(done?.statement);
  expect(identity('9', 'done', 'phase')?.statement).not.toBe(done?.statement);
});

it('a write with the ids of many actions has the latest', () => {
  const ids = Array.from({ length: 50 }, (_, at) => actionId + at);
  expect(read('update a set ids = $1', [ids.join()]).change?.fields.actionIds).toContain(actionId + 49);
});

it.each([
  ['call place_order(1)', 'the procedure place_order'],
  ['select to_char(1), to_archive(1)', 'the function to_archive'],
  ['select * from place_order(1)', 'the function place_order'],
  ['with gone as (delete from a returning id) select count(*) from gone', 'a write to a in a with clause'],
  ['update a, b set b.n = 1', 'a write to joined tables'],
  ['select * into archive from a', 'the statement select into'],
  ['with b as (select 1) select * into table archive from b', 'the statement select into'],
  ['select * into temp from a', 'the statement select into'],
  ['select 1 as into, a.into from a', undefined],
  ['select * into local temp table t from a; insert into t values (1)', undefined],
  ['truncate a', 'the statement truncate'],
  ["commit prepared 'x'", 'a two-phase commit'],
  ['select pg_advisory_lock(1), count(*)::numeric(9) from unnest($1) as t (n)', undefined],
  ['create temp table t (n int); insert into t values (1)', undefined],
  ['copy (select 1 from a) to stdout', undefined],
])('%s has no counted change, and is unchecked as: %s', (sql, what) => {
  const { change, unchecked } = read(sql);
  expect([change, unchecked?.what]).toEqual([undefined, what]);
});

it('a select into a variable of MySQL is a read', () => {
  expect(read('select n into @n from a', [], 'mysql').unchecked).toBeUndefined();
});

it('hashes each column by itself, except times and relative values', () => {
  const valuesOf = (sql: string, ...parameters: string[]) =>
    read(sql, parameters).change?.fields.columnValues?.filter(([, , isTime]) => !isTime);
  const update = "update a set n = $1, m = m + 1, t = $2, u = '2026-01-02 03:04:05'";
  expect(valuesOf(update, '7', '1790000000')).toEqual(valuesOf('insert into a ("n") values (7)'));
  expect(valuesOf(update, '8', '1790000000')).not.toEqual(valuesOf('insert into a ("n") values (7)'));
});

it.each<[Dialect, (json: string) => string]>([
  ['postgres', (json) => `'${json}'::jsonb`],
  ['mysql', (json) => `'${json.replaceAll('"', '\\"')}'`],
])('in %s, hashes each field of a JSON document, and the size of each collection', (dialect, literalOf) => {
  const valuesOf = (document: unknown) =>
    read(`update a set doc = ${literalOf(JSON.stringify(document))}`, [], dialect).change?.fields.columnValues ?? [];
  const other = valuesOf({ n: 1, m: 1, id: 2 ** 60, items: ['a'] }).map(String);
  const equal = valuesOf({ n: 1, m: 2, id: 2 ** 60, items: ['b'] }).filter((value) => other.includes(String(value)));
  expect(equal.map(([column]) => column)).toEqual(['doc.size()', 'doc.n', 'doc.items.size()']);
  expect(valuesOf({ at: 1_700_000_000_001 })[0]).toEqual(valuesOf({ at: 1_700_000_000_002 })[0]);
  expect(valuesOf({ a: 1, b: 2 })[0]).toEqual(valuesOf({ b: 2, a: 1 })[0]);
});
