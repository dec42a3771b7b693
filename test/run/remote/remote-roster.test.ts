import { describe, expect, it } from 'vitest';
import { err, ok } from '../../../src/base/result.ts';
import { remoteUrls, rosterOf } from '../../../src/run/remote/remote-roster.ts';

const listed = ['one', 'two', 'three'].map((name, at) => ({ id: `a${at}`, name, clientUrls: [`http://${name}:2379`] }));

function urlsOf(given: Readonly<Record<string, string | null>>) {
  const roster = rosterOf(listed, new Map(Object.entries(given)), []);
  return roster.ok ? roster.value.map(({ name, url }) => `${name} ${url}`) : roster.error;
}

describe('a member is reached', () => {
  it('at the endpoint that answers for it, or else where it advertises', () => {
    expect(urlsOf({ 'http://localhost:1': 'a1' })).toEqual([
      'one http://one:2379',
      'three http://three:2379',
      'two http://localhost:1',
    ]);
  });

  it('at the only endpoint that is silent, if it is the only one without', () => {
    const given = { 'http://localhost:1': 'a0', 'http://localhost:2': null, 'http://three:2379': null };
    expect(urlsOf(given)).toEqual(['one http://localhost:1', 'three http://three:2379', 'two http://localhost:2']);
  });

  it('never by a guess, and never without TLS if the user has asked for it', () => {
    expect(urlsOf({ 'http://localhost:1': 'a0', 'http://localhost:2': null })).toContain(
      'no response from http://localhost:2',
    );
    expect(urlsOf({ 'https://one:2379': 'a0' })).toBe(
      'the member two advertises only http://two:2379: add its endpoint',
    );
  });
});

describe('what the cluster says stays out of commands, files and terminals', () => {
  const given = new Map([['http://one:2379', 'a0']]);

  it.each(['$(touch x)', "a'; b", 'a b', '--all', '../x', 'a\nb', '\x1b[2J', '*', '', 'x'.repeat(64), 'one', 'a0'])(
    'a member called %j goes by its id',
    (name) => {
      const roster = rosterOf([...listed, { id: 'f00', name, clientUrls: ['http://x:1'] }], given, []);
      expect(roster.ok && roster.value).toContainEqual({ id: 'f00', name: 'f00', etcdName: null, url: 'http://x:1' });
    },
  );

  it.each(['leader', 'web'])('a member called %s keeps that name only for commands', (name) => {
    expect(rosterOf([{ id: 'a0', name, clientUrls: ['http://x:1'] }], given, ['web'])).toMatchObject(
      ok([{ name: 'a0', etcdName: name }]),
    );
  });

  it.each(['http://$(x):1', 'http://-o:1', 'unix://x:1', 'http://x:1/;y'])('the address %s is not used', (url) => {
    expect(rosterOf([{ id: 'b', name: 'b', clientUrls: [url] }], given, []).ok).toBe(false);
  });
});

it('endpoints are read as etcdctl reads them, and a password in one is not repeated', () => {
  expect(remoteUrls(['a:1', 'http://[::1]:2/', 'a:1'], false)).toEqual(ok(['http://a:1', 'http://[::1]:2']));
  expect(remoteUrls(['a:1'], true)).toEqual(ok(['https://a:1']));
  expect(remoteUrls(['a:1', 'http://me:secret@b:1'], false)).toEqual(
    err('endpoint 2 is not a URL such as https://10.0.0.1:2379'),
  );
  expect(remoteUrls(['http://a:1', 'https://b:1'], false).ok).toBe(false);
});
