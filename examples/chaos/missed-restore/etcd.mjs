// The little that the cache needs of etcd, over etcd's JSON API.
const [member] = process.env.CLUSTERCTL_ENDPOINTS.split(',');

/** Resolves to the value of a key, and the revision of the cluster. Throws if there is no answer within two seconds. */
export async function read(key) {
  const { kvs, header } = await (await post('kv/range', { key: btoa(key) }, AbortSignal.timeout(2000))).json();
  return { value: atob(kvs[0].value), revision: Number(header.revision) };
}

/** Yields each value that a key gets after a revision, with its own revision. Throws `compacted` if etcd no longer has them all. */
export async function* watch(key, revision) {
  // A dead connection looks like a quiet key, so the watch ends after 3 s without data. A gRPC client would ping instead.
  const silence = new AbortController();
  const timer = setTimeout(() => silence.abort(new Error('no data for 3 s')), 3000);
  const answer = await post(
    'watch',
    { createRequest: { key: btoa(key), startRevision: revision + 1 } },
    silence.signal,
  );
  let rest = '';
  for await (const text of answer.body.pipeThrough(new TextDecoderStream())) {
    timer.refresh();
    const lines = (rest + text).split('\n');
    rest = lines.pop();
    for (const { result, error } of lines.map((line) => JSON.parse(line))) {
      if (error !== undefined) throw new Error(error.message);
      if (result.canceled) throw new Error(result.compact_revision === undefined ? result.cancel_reason : 'compacted');
      for (const { kv } of result.events ?? []) yield { value: atob(kv.value), revision: Number(kv.mod_revision) };
    }
  }
}

async function post(path, request, signal) {
  const answer = await fetch(`${member}/v3/${path}`, { method: 'POST', body: JSON.stringify(request), signal });
  if (!answer.ok) throw new Error(await answer.text());
  return answer;
}
