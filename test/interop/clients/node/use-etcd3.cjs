// Uses etcd through the package etcd3.
const { once } = require('node:events');
const { createInterface } = require('node:readline');
const { Etcd3 } = require('etcd3');

const hosts = process.env.ETCD_ENDPOINTS.split(',');
const connect = (auth) => new Etcd3({ hosts, ...(auth && { auth: { username: auth[0], password: auth[1] } }) });
const client = connect();
const written = Array.from({ length: 40 }, (_, i) => `loss/${`${i}`.padStart(2, '0')}`);

const tell = (what, seen) => console.log(`${what}: ${JSON.stringify(seen)}`);
const errorText = (error) => `${error.constructor.name} ${error.message}`;
const tellError = (what, call) =>
  call.then(
    (answer) => tell(what, ['no error', answer]),
    (error) => tell(what, errorText(error)),
  );

const answers = createInterface(process.stdin)[Symbol.asyncIterator]();
/** Has something done to the cluster, and resolves when it is done. */
async function order(what) {
  console.log(`> ${what}`);
  await answers.next();
}

/** Collects what a watcher sees. The returned function resolves to the first events, as soon as there are that many. */
function collect(watcher) {
  const seen = [];
  const note = (type) => (kv, previous) =>
    seen.push([type, kv.key.toString(), kv.value.toString(), previous?.value.toString() ?? null]);
  watcher.on('put', note('put')).on('delete', note('delete'));
  return async (count) => {
    while (seen.length < count) await once(watcher, 'data');
    return seen.slice(0, count);
  };
}

async function keys() {
  const first = Number((await client.put('kv/a').value('1')).header.revision);
  tell('put with the previous value', (await client.put('kv/a').value('2').getPrevious()).value.toString());
  await client.put('kv/b').value('b');
  tell('get', [await client.get('kv/a'), await client.get('kv/none')]);
  tell('prefix', await client.getAll().prefix('kv/').sort('Key', 'Descend').strings());
  tell('count', await client.getAll().prefix('kv/').count());
  tell('delete', (await client.delete().key('kv/b')).deleted);
  const transaction = () =>
    client
      .if('kv/a', 'Value', '==', '2')
      .and('kv/a', 'Version', '>', 1)
      .then(client.put('kv/c').value('c'), client.get('kv/a'), client.delete().key('kv/a'))
      .else(client.get('kv/c'))
      .commit();
  const [done, not] = [await transaction(), await transaction()];
  tell('transaction', [done.succeeded, done.responses.map(({ response }) => response), not.succeeded]);
  const increment = () => client.stm().transact(async (tx) => tx.put('kv/n').value(+(await tx.get('kv/n')) + 1));
  await Promise.all([increment(), increment(), increment()]);
  tell('software transactions', await client.get('kv/n'));
  await tellError('no key', client.put('').value('x'));
  return first;
}

/** Writes large values, and then enough small ones for a long replay. */
async function large() {
  const values = [30_000, 300_000, 1_000_000, ...Array(100).fill(300)].map((size) => 'x'.repeat(size));
  const revisions = [];
  for (const [i, value] of values.entries())
    revisions.push((await client.put(`bulk/${i}`).value(value)).header.revision);
  tell('a large value', (await client.get('bulk/2')).length);
  const replay = client.watch().prefix('bulk/').startRevision(revisions[0]).watcher();
  const events = await collect(replay)(values.length);
  tell(
    'a long replay',
    events.every(([, key, value], i) => key === `bulk/${i}` && value === values[i]),
  );
  await replay.cancel();
}

async function watches(first) {
  const past = client.watch().prefix('kv/').withPreviousKV().startRevision(`${first}`).watcher();
  tell('watch from the past', await collect(past)(9));
  await past.cancel();
  const deletes = await client.watch().key('kv/d').only('delete').create();
  const deleted = collect(deletes);
  await client.put('kv/d').value('d');
  await client.delete().key('kv/d');
  tell('watch deletions', await deleted(1));
  await deletes.cancel();
  // Other members compact a little later.
  const one = new Etcd3({ hosts: hosts[0] });
  await one.kv.compact({ revision: `${first + 2}`, physical: true });
  const compacted = one.watch().key('kv/a').startRevision(`${first}`).watcher();
  const [error] = await once(compacted, 'error').catch((error) => [error]);
  tell('watch what is compacted', errorText(error));
  one.close();
}

async function leases() {
  const lease = client.lease(60);
  await lease.put('lease/a').value('x');
  tell('keep alive', (await lease.keepaliveOnce()).TTL);
  const { keys, grantedTTL } = await client.leaseClient.leaseTimeToLive({ ID: await lease.grant(), keys: true });
  tell('lease', [grantedTTL, keys.map(String)]);
  await lease.revoke();
  tell('revoked', await client.get('lease/a'));
  await tellError('revoke again', client.leaseClient.leaseRevoke({ ID: await lease.grant() }));
}

async function locksAndElections() {
  const lock = await client.lock('name').acquire();
  await tellError('locked', client.lock('name').acquire());
  await lock.release();
  tell('lock again', await client.lock('name').do(() => 'held'));

  const election = client.election('leader', 30);
  const observer = await election.observe();
  const leads = async (name) => {
    while (observer.leader() !== name) await once(observer, 'change');
    tell('leads', name);
  };
  const first = election.campaign('one');
  await first.wait();
  await leads('one');
  const second = election.campaign('two');
  const elected = second.wait();
  await first.proclaim('still one');
  await leads('still one');
  await first.resign();
  await elected;
  await leads('two');
  tell('leader', await election.leader());
  await observer.cancel();
  await second.resign();
}

async function users() {
  const app = client.role('app');
  await app.create();
  await app.grant({ permission: 'Readwrite', range: client.range({ prefix: 'app/' }) });
  const [root, ann] = [client.user('root'), client.user('ann')];
  await root.create('r');
  await ann.create('a');
  await ann.addRole('app');
  await tellError('no root role', client.auth.authEnable());
  await root.addRole('root');
  await client.auth.authEnable();
  await tellError('nobody', client.put('app/a').value('x'));
  const [asRoot, asAnn, stranger] = [connect(['root', 'r']), connect(['ann', 'a']), connect(['ann', 'b'])];
  await tellError('a wrong password', stranger.get('app/a'));
  const watcher = await asAnn.watch().prefix('app/').create();
  const seen = collect(watcher);
  await asAnn.put('app/a').value('x');
  tell('ann', [await asAnn.get('app/a'), await seen(1)]);
  await watcher.cancel();
  await tellError("not ann's", asAnn.get('b'));
  tell('users', [(await asRoot.getUsers()).map(({ name }) => name), (await asRoot.getRoles()).map(({ name }) => name)]);
  await asRoot.auth.authDisable();
  await Promise.all([root.delete(), ann.delete(), app.delete()]);
  for (const one of [asRoot, asAnn, stranger]) one.close();
}

async function loss() {
  const watcher = await client.watch().prefix('loss/').create();
  const seen = collect(watcher);
  for (const [i, key] of written.entries()) {
    if (i === 10) await order('kill the leader');
    if (i === 30) await order('start it again');
    // A write that was on its way to the lost leader is answered after 7 s.
    const create = () =>
      client
        .if(key, 'Create', '==', 0)
        .then(client.put(key).value(''))
        .options({ deadline: Date.now() + 2_000 })
        .commit();
    while (
      !(await create().then(
        () => true,
        (error) => console.error(errorText(error)),
      ))
    ) {
      await new Promise((done) => setTimeout(done, 50));
    }
  }
  const keys = (await seen(written.length)).map(([, key]) => key);
  tell('seen while the leader was lost', `${keys}` === `${written}` || keys);
  await watcher.cancel();
}

async function main() {
  await watches(await keys());
  await large();
  await leases();
  await locksAndElections();
  await users();
  await loss();
  client.close();
  process.exit(0);
}

void main();
