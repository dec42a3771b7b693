/** The commands that a replica of Redis refuses. Names are in lower case. Pure. */

/**
 * What `ACL CAT write` lists in Redis 7.0 and 8.8, and in Valkey 9.1. A test compares this list with the installed
 * servers.
 */
const writeCommands = `append ardel ardelrange arinsert armset arring arseek arset bitfield bitop blmove blmpop blpop
  brpop brpoplpush bzmpop bzpopmax bzpopmin cluster|flushslot copy decr decrby del delex delifeq expire expireat flushall
  flushdb function|delete function|flush function|load function|restore geoadd georadius georadiusbymember
  geosearchstore getdel getex getset hdel hexpire hexpireat hgetdel hgetex hincrby hincrbyfloat hmset hpersist hpexpire
  hpexpireat hset hsetex hsetnx incr incrby incrbyfloat increx linsert lmove lmpop lpop lpush lpushx lrem lset ltrim
  migrate move mset msetex msetnx persist pexpire pexpireat pfadd pfdebug pfmerge psetex rename renamenx restore
  restore-asking rpop rpoplpush rpush rpushx sadd sdiffstore set setbit setex setnx setrange sinterstore smove sort spop
  srem sunionstore swapdb trimslots unlink xack xackdel xadd xautoclaim xcfgset xclaim xdel xdelex xgroup|create
  xgroup|createconsumer xgroup|delconsumer xgroup|destroy xgroup|setid xidmprecord xnack xreadgroup xsetid xtrim zadd
  zdiffstore zincrby zinterstore zmpop zpopmax zpopmin zrangestore zrem zremrangebylex zremrangebyrank zremrangebyscore
  zunionstore`;

/** The writes of the module for JSON. */
const jsonCommands = `arrappend arrinsert arrpop arrtrim clear del forget merge mset numincrby nummultby numpowby set
  strappend toggle`;

/** The writes to the vector sets of Redis 8, which `ACL CAT write` omits. */
const vectorCommands = ['vadd', 'vrem', 'vsetattr'];

const refused: ReadonlySet<string> = new Set([
  ...writeCommands.split(/\s+/),
  ...jsonCommands.split(/\s+/).map((name) => `json.${name}`),
  ...vectorCommands,
]);

/**
 * A replica runs these commands until their first write. From Redis 7 on, so does a primary if the command's name ends
 * with `_ro`.
 */
export const scriptCommands: ReadonlySet<string> = new Set(['eval', 'evalsha', 'fcall']);

/** `subcommand` is the first argument. */
export function isRefusedByReplica(name: string, subcommand: string): boolean {
  return refused.has(name) || refused.has(`${name}|${subcommand}`);
}
