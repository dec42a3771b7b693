/** What each Redis command changes, given its arguments and its response. Pure. */
import type { Write } from '../../model/write.ts';
import type { RespValue } from './resp.ts';

export interface KeyChange extends Pick<Write, 'verb' | 'count' | 'isRelative' | 'isTouch' | 'expires'> {
  readonly key: string | undefined;
  /** The arguments that are stored or removed. Absent if the whole key is deleted. */
  readonly values?: readonly string[];
}

/** `argumentCount` includes those that were too large to keep. The response is not an error. */
type Rule = (args: readonly string[], response: RespValue, argumentCount: number) => readonly KeyChange[];
type Count = (response: RespValue, argumentCount: number) => number;

const one: Count = ({ type }) => (type === '_' ? 0 : 1);
const reported: Count = ({ text }) => Math.max(0, Number(text) || 0);
const oneIfPositive: Count = (response) => Math.min(1, reported(response, 0));
const returned: Count = (response) => ('*~'.includes(response.type) ? response.length : one(response, 0));
/** RESP2 lists members and scores in turn, and RESP3 may nest the pairs. */
const returnedPairs: Count = ({ length, items }) => (items[0]?.type === '*' ? length : Math.floor(length / 2));

function onKey(verb: Write['verb'], count: Count, flags: Partial<KeyChange> = {}): Rule {
  return ([key, ...values], response, argumentCount) => [
    { verb, key, values, count: count(response, argumentCount), ...flags },
  ];
}

function move(count: Count): Rule {
  return ([source, destination], response) => {
    const moved = { count: count(response, 0), values: [response.text] };
    return [
      { verb: 'delete', key: source, ...moved },
      { verb: 'insert', key: destination, ...moved },
    ];
  };
}

const set: Rule = ([key, value = '', ...options], { type }) => {
  const has = (pattern: RegExp) => options.some((option) => pattern.test(option));
  const [ifAbsent, isNull] = [has(/^nx$/i), type === '_'];
  // With GET, the response is the old value.
  const isSet = has(/^get$/i) && !has(/^xx$/i) ? !ifAbsent || isNull : !isNull;
  const expires = has(/^(?:[ep]x(?:at)?|keepttl)$/i);
  return [
    { verb: ifAbsent ? 'insert' : 'put', key, values: [value], count: Number(isSet), ...(expires && { expires }) },
  ];
};

const setMany: Rule = (args, { text }) =>
  args.flatMap((key, at) =>
    at % 2 === 0 && text !== '0' ? { verb: 'put', key, values: args.slice(at + 1, at + 2), count: 1 } : [],
  );

/** The response does not say which keys existed. If only some did, the first ones stand for them. */
const deleteKeys: Rule = (keys, response) =>
  keys.slice(0, reported(response, 0)).map((key) => ({ verb: 'delete', key, count: 1 }));

const addScored: Rule = ([key, ...values], response) => {
  const has = (option: string) => values.slice(0, 4).some((value) => value.toLowerCase() === option);
  if (has('incr')) return [{ verb: 'update', key, values, count: one(response, 0), isRelative: true }];
  const count = reported(response, 0);
  if (has('nx') || (count > 0 && !has('xx'))) return [{ verb: 'insert', key, values, count }];
  return [{ verb: 'update', key, values, count: 1 }];
};

const popAny: Rule = (_, { items: [key, popped] }) =>
  popped === undefined ? [] : [{ verb: 'delete', key: key?.text, values: [popped.text], count: returned(popped, 0) }];

const rulesByNames: Readonly<Record<string, Rule>> = {
  set,
  'setex psetex': ([key, , ...values]) => [{ verb: 'put', key, values, count: 1, expires: true }],
  'mset msetnx': setMany,
  'getset hset hmset setbit setrange lset restore geoadd pfadd pfmerge': onKey('put', () => 1),
  'json.set json.merge': onKey('put', one),
  'sinterstore sunionstore sdiffstore zinterstore zunionstore zdiffstore zrangestore': onKey('put', oneIfPositive),
  'incr incrby incrbyfloat decr decrby append hincrby hincrbyfloat zincrby json.numincrby json.arrappend': onKey(
    'update',
    one,
    { isRelative: true },
  ),
  'expire pexpire expireat pexpireat': onKey('update', reported, { isTouch: true, expires: true, values: [] }),
  persist: onKey('update', reported, { isTouch: true }),
  ltrim: onKey('update', one),
  'setnx hsetnx sadd': onKey('insert', reported),
  'lpush rpush lpushx rpushx': onKey('insert', (response, count) => oneIfPositive(response, 0) * (count - 1)),
  linsert: onKey('insert', oneIfPositive),
  xadd: onKey('insert', one),
  zadd: addScored,
  'del unlink': deleteKeys,
  'hdel srem lrem zrem zremrangebyscore zremrangebyrank zremrangebylex xdel xtrim json.del': onKey('delete', reported),
  xack: onKey('update', reported),
  'getdel lpop rpop spop': ([key], response) => [
    { verb: 'delete', key, values: [response.text], count: returned(response, 0) },
  ],
  'zpopmin zpopmax': onKey('delete', returnedPairs),
  'blpop brpop bzpopmin bzpopmax lmpop blmpop zmpop bzmpop': popAny,
  'rpoplpush brpoplpush lmove blmove rename': move(one),
  'smove renamenx': move(reported),
  copy: ([, key], response) => [{ verb: 'put', key, values: [], count: reported(response, 0) }],
  'publish spublish': onKey('send', one),
};

/** By the name of the command in lower case. */
export const writeRules: ReadonlyMap<string, Rule> = new Map(
  Object.entries(rulesByNames).flatMap(([names, rule]) => names.split(' ').map((name) => [name, rule] as const)),
);

/** Commands that change no data of the application. Delivery to a consumer group does not count as a change. */
export const readCommands: ReadonlySet<string> = new Set(
  `acl asking auth bitcount bitpos client cluster command config dbsize discard dump echo eval_ro evalsha_ro exec exists
  expiretime fcall_ro ft.aggregate ft.info ft.search function geodist geohash geopos geosearch get getbit getex getrange
  hello hexists hget hgetall hkeys hlen hmget hrandfield hscan hstrlen hvals info json.get json.mget keys lindex llen
  lpos lrange memory mget multi object pexpiretime pfcount ping pttl pubsub quit randomkey readonly readwrite reset role
  scan scard script sdiff select sentinel sinter sintercard sismember slowlog smembers smismember sort_ro srandmember
  sscan strlen sunion time touch ttl type unwatch wait waitaof watch xautoclaim xclaim xgroup xinfo xlen xpending xrange
  xread xreadgroup xrevrange zcard zcount zdiff zinter zlexcount zmscore zrandmember zrange zrangebylex zrangebyscore
  zrank zrevrange zrevrangebylex zrevrangebyscore zrevrank zscan zscore zunion`.split(/\s+/),
);
