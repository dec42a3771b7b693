// The little that the page needs of etcd, over etcd's JSON API. `headers` are sent with the request.

/** Resolves to the value of a key, and the revision of the cluster. Throws if there is no answer within two seconds. */
export async function read(member, key, headers) {
  const answer = await post(
    `${member}/v3/kv/range`,
    { key: btoa(key) },
    { headers, signal: AbortSignal.timeout(2000) },
  );
  const { kvs, header } = await answer.json();
  return { value: atob(kvs[0].value), revision: Number(header.revision) };
}

/** Yields each value that a key gets after a revision. Throws if the member ends the watch, or stops answering. */
export async function* watch(member, key, revision, headers) {
  const createRequest = { key: btoa(key), startRevision: revision + 1 };
  const silent = new AbortController();
  // A gRPC client would send keep-alive pings instead.
  const ping = () => fetch(`${member}/version`, { signal: AbortSignal.timeout(2000) }).then((answer) => answer.text());
  const pings = setInterval(() => ping().catch((error) => silent.abort(error)), 1000);
  try {
    yield* valuesIn(await post(`${member}/v3/watch`, { createRequest }, { headers, signal: silent.signal }));
  } finally {
    clearInterval(pings);
  }
}

async function* valuesIn(answer) {
  let rest = '';
  for await (const text of answer.body.pipeThrough(new TextDecoderStream())) {
    const lines = (rest + text).split('\n');
    rest = lines.pop();
    for (const { result, error } of lines.map((line) => JSON.parse(line))) {
      if (error !== undefined || result.canceled) throw new Error(error?.message ?? 'the watch is cancelled');
      for (const { kv } of result.events ?? []) yield atob(kv.value);
    }
  }
}

async function post(url, request, options) {
  const answer = await fetch(url, { method: 'POST', body: JSON.stringify(request), ...options });
  if (!answer.ok) throw new Error(await answer.text());
  return answer;
}
