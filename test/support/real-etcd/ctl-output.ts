/** Prepares what etcdctl has printed for a comparison. */

/** Masks what is chance: how long things took, the seconds that remain of a minute, and the order in which etcd lists the keys of a lease. */
export function withoutChance(text: string): string {
  return text
    .replace(/keys\(\[(.*)\]\)/, (_, keys: string) => `keys([${keys.split(' ').sort().join(' ')}])`)
    .replace(/"keys":\[(.*)\]\}/, (_, keys: string) => `"keys":[${keys.split(',').sort().join(',')}]}`)
    .replace(/remaining\((60|5\d|4\d)s\)/, 'remaining(most)')
    .replace(/"ttl":(60|5\d|4\d),/, '"ttl":"most",')
    .replace(/"TTL" : (60|5\d|4\d)\n/, '"TTL" : most\n')
    .replace(/(took = |took |"took":"|"Took" : )[\d.]+[mµ]?s/g, '$1some time');
}

/** Returns standard error without the lines of the client's log. */
export function withoutLog(stderr: string): string {
  return stderr
    .split('\n')
    .filter((line) => !line.startsWith('{"level"'))
    .join('\n');
}

/** Returns a help page of etcdctl without the sentences that describe things: what is left is the same for every etcdctl. */
export function helpLayout(page: string): string {
  if (!page.startsWith('NAME:\n')) return page;
  return page
    .replace(/^( {2}.*?) - .*/m, '$1')
    .replace(/^(DESCRIPTION|Examples):\n(?: {2}.*\n)+\n/gm, '')
    .replace(/(\t+)[^\t\n]+$/gm, '$1');
}
