// The little that the bank needs of etcd, over etcd's JSON API. All values are numbers.
const [member] = process.env.CLUSTERCTL_ENDPOINTS.split(',');
const encode = (value) => btoa(String(value));

/** Resolves to the value of a key, or to null if it does not exist. */
export async function read(key) {
  const { kvs } = await ask('range', { key: encode(key) });
  return kvs === undefined ? null : Number(atob(kvs[0].value));
}

/** Writes all `values` at once if all keys of `expected` have those values; null expects no such key. Resolves to whether it wrote. */
export async function writeIf(expected, values) {
  const compare = Object.entries(expected).map(([key, value]) =>
    value === null
      ? { key: encode(key), target: 'VERSION', version: 0 }
      : { key: encode(key), target: 'VALUE', value: encode(value) },
  );
  const success = Object.entries(values).map(([key, value]) => ({
    requestPut: { key: encode(key), value: encode(value) },
  }));
  return (await ask('txn', { compare, success })).succeeded === true;
}

/** Throws if there is no answer. Nobody knows then whether the request was carried out. */
async function ask(method, request) {
  const options = { method: 'POST', body: JSON.stringify(request), signal: AbortSignal.timeout(5000) };
  const answer = await fetch(`${member}/v3/kv/${method}`, options);
  if (!answer.ok) throw new Error(await answer.text());
  return answer.json();
}
