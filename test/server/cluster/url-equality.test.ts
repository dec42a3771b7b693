import { describe, expect, it } from 'vitest';
import { err, ok } from '../../../src/base/result.ts';
import { sameUrls } from '../../../src/server/cluster/url-equality.ts';

const addresses: Readonly<Record<string, string>> = { four: '10.0.0.4', six: '::6', localhost: '127.0.0.1' };

/** Returns "same" or the error, and the names that were looked up. */
async function compare(a: readonly string[], b: readonly string[]) {
  const asked: string[] = [];
  const outcome = await sameUrls(a, b, async (host) => {
    asked.push(host);
    const address = addresses[host];
    return address === undefined ? err('no such host') : ok(address);
  });
  return [outcome.ok ? 'same' : outcome.error, asked];
}

describe('two lists of URLs', () => {
  it('are compared without a name server if their texts or their lengths decide', async () => {
    expect(await compare(['http://x:1', 'http://y:1'], ['http://y:1', 'http://x:1'])).toEqual(['same', []]);
    expect(await compare(['http://x:1'], [])).toEqual(['len(["http://x:1"]) != len([])', []]);
  });

  it('are the same if they name the same addresses, in any order and spelling', async () => {
    const names = ['http://four:1', 'https://six:2', 'unix://socket:3'];
    const numbers = ['unix://socket:3', 'https://[0:0::6]:2', 'http://10.0.0.4:1'];
    expect(await compare(names, numbers)).toEqual(['same', ['four', 'six']]);
  });

  it('differ if an address occurs more often in one of them', async () => {
    const [outcome] = await compare(['http://four:1', 'http://10.0.0.4:1'], ['http://four:1', 'http://four:2']);
    expect(outcome).toBe('resolved urls: "http://10.0.0.4:1" != "http://10.0.0.4:2"');
  });

  it('differ in localhost and its address', async () => {
    const error = 'resolved urls: "http://localhost:1" != "http://127.0.0.1:1"';
    expect(await compare(['http://localhost:1'], ['http://127.0.0.1:1'])).toEqual([error, []]);
  });

  it('are not compared if a name is unknown', async () => {
    expect(await compare(['http://x:1'], ['http://y:1'])).toEqual([
      'failed to resolve "http://x:1" (no such host)',
      ['x'],
    ]);
  });
});
