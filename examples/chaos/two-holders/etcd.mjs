// The little that the workers need of etcd, over etcd's JSON API. Both functions throw if an answer takes more than two seconds.
const members = process.env.CLUSTERCTL_ENDPOINTS.split(',');

/**
 * Takes the lock with a lease that ends if it is not renewed for so many seconds. Resolves to that lease and to a number that grows with each
 * holder, or to null if somebody else holds the lock.
 */
export async function tryLock(seconds) {
  const { ID: lease } = await ask('lease/grant', { TTL: seconds });
  const key = btoa('lock');
  const compare = [{ key, target: 'VERSION', version: 0 }];
  const { succeeded, header } = await ask('kv/txn', { compare, success: [{ requestPut: { key, lease } }] });
  return succeeded ? { lease, turn: header.revision } : null;
}

/** Starts the time of the lease anew. Resolves to false if it has ended. */
export async function renew(lease) {
  const { result, error } = await ask('lease/keepalive', { ID: lease });
  if (error !== undefined) throw new Error(error.message);
  return Number(result.TTL) > 0;
}

async function ask(path, request) {
  const options = { method: 'POST', body: JSON.stringify(request), signal: AbortSignal.timeout(2000) };
  try {
    const answer = await fetch(`${members[0]}/v3/${path}`, options);
    if (!answer.ok) throw new Error(await answer.text());
    return await answer.json();
  } catch (error) {
    members.push(members.shift()); // the next request goes to another member
    throw error;
  }
}
