import { createHmac, generateKeyPairSync, type KeyObject } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { readJwtOptions } from '../../../src/server/login/jwt-options.ts';
import { JwtTokens } from '../../../src/server/login/jwt-tokens.ts';

const folder = mkdtempSync(join(tmpdir(), 'clusterctl-jwt-'));
afterAll(() => rmSync(folder, { recursive: true }));

const time = { ms: 0, now: () => time.ms };

function file(name: string, content: string | Buffer): string {
  const path = join(folder, name);
  writeFileSync(path, content);
  return path;
}

function pem(name: string, key: KeyObject): string {
  return file(name, key.export({ type: key.type === 'private' ? 'pkcs8' : 'spki', format: 'pem' }));
}

function open(options: string): JwtTokens {
  const read = readJwtOptions(options);
  if (!read.ok) throw new Error(read.error);
  return new JwtTokens(read.value.signer, read.value.ttlMs, time);
}

function problem(options: string): string {
  const read = readJwtOptions(options);
  return read.ok ? '' : read.error.replaceAll(folder, '');
}

const ann = { username: 'ann', token: '', authRevision: 7 };
const rsa = generateKeyPairSync('rsa', { modulusLength: 2048 });
const p256 = generateKeyPairSync('ec', { namedCurve: 'P-256' });
const p384 = generateKeyPairSync('ec', { namedCurve: 'P-384' });
const p521 = generateKeyPairSync('ec', { namedCurve: 'P-521' });
const ed25519 = generateKeyPairSync('ed25519');
const secret = file('secret', 'a shared secret');
const keyFiles = new Map<string, string>();
for (const [name, { privateKey }] of Object.entries({ rsa, p256, p384, p521, ed25519 }))
  keyFiles.set(name, pem(name, privateKey));
const key = (name: string) => keyFiles.get(name) ?? '';

describe('signed tokens', () => {
  const recorded: { method: string; verifyKey: string; token: string }[] = JSON.parse(
    readFileSync(new URL('../../testdata/etcd/jwt.json', import.meta.url), 'utf8'),
  );

  it.each(recorded)('of etcd are accepted until they end: $method', ({ method, verifyKey, token }) => {
    const option = method.startsWith('HS') ? 'priv-key' : 'pub-key';
    const tokens = open(`sign-method=${method},${option}=${file(`recorded-${method}`, verifyKey)}`);
    const { exp } = JSON.parse(Buffer.from(token.split('.')[1] ?? '', 'base64url').toString());
    time.ms = exp * 1000 - 1;
    expect(tokens.find(token)).toEqual({ username: 'root', authRevision: 3 });
    time.ms = exp * 1000;
    expect(tokens.find(token)).toBeNull();
  });

  const methods: [method: string, key: string][] = [
    ...['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512'].map((name): [string, string] => [name, key('rsa')]),
    ['ES256', key('p256')],
    ['ES384', key('p384')],
    ['ES512', key('p521')],
    ...['HS256', 'HS384', 'HS512'].map((name): [string, string] => [name, secret]),
    ['EdDSA', key('ed25519')],
  ];
  it.each(methods)('live for their time, with %s', (method, keyFile) => {
    time.ms = 1_700_000_000_000;
    const tokens = open(`priv-key=${keyFile},sign-method=${method},ttl=30s`);
    const issued = tokens.issue(ann);
    if (!issued.ok) throw new Error(issued.error.message);
    const token = issued.value;
    expect(tokens.find(token)).toEqual({ username: 'ann', authRevision: 7 });
    const [header, payload, signature = ''] = token.split('.');
    const other = Buffer.from('{"exp":1800000000,"revision":7,"username":"root"}').toString('base64url');
    expect(tokens.find(`${header}.${other}.${signature}`)).toBeNull();
    expect(tokens.find(`${header}.${payload}.${signature.slice(4)}`)).toBeNull();
    expect(tokens.find(`${header}.${payload}.`)).toBeNull();
    expect(tokens.find(`${token}.x`)).toBeNull();
    time.ms += 30_000;
    expect(tokens.find(token)).toBeNull();
  });

  it('have a header of at most 16 KiB', () => {
    const tokens = open(`sign-method=HS256,priv-key=${secret}`);
    const withHeader = (bytes: number) => {
      const parts = ['{"alg":"HS256"}'.padEnd(bytes), '{"revision":7,"username":"ann"}'];
      const text = parts.map((part) => Buffer.from(part).toString('base64url')).join('.');
      return `${text}.${createHmac('sha256', readFileSync(secret)).update(text).digest('base64url')}`;
    };
    expect(tokens.find(withHeader(12_288))?.username).toBe('ann');
    expect(tokens.find(withHeader(12_289))).toBeNull();
  });

  it('count only with the method of this member', () => {
    time.ms = 1_700_000_000_000;
    const publicFile = pem('public', rsa.publicKey);
    const tokens = open(`sign-method=RS256,pub-key=${publicFile}`);
    const forge = (options: string) => {
      const issued = open(options).issue({ ...ann, username: 'root' });
      return issued.ok ? issued.value : '';
    };
    // The public key is known to all, so it must not become a shared secret.
    expect(tokens.find(forge(`sign-method=HS256,priv-key=${publicFile}`))).toBeNull();
    expect(tokens.find(forge(`sign-method=PS256,priv-key=${key('rsa')}`))).toBeNull();
    expect(tokens.find(forge(`sign-method=RS256,priv-key=${key('rsa')}`))?.username).toBe('root');
    const none = [
      { alg: 'none', typ: 'JWT' },
      { exp: 1_800_000_000, revision: 7, username: 'root' },
    ];
    const unsigned = none.map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
    expect(tokens.find(`${unsigned}.`)).toBeNull();
  });

  it('are not made with a public key, nor with one on another curve', () => {
    const verifying = open(`sign-method=RS256,pub-key=${pem('public', rsa.publicKey)}`);
    expect(verifying.issue(ann)).toMatchObject({
      error: { message: 'auth: token signing attempted with verify-only key' },
    });
    expect(open(`sign-method=ES256,priv-key=${key('p384')}`).issue(ann)).toMatchObject({
      error: { message: 'key is invalid' },
    });
  });
});

describe('the options of signed tokens', () => {
  it('name what is wrong, and never show a key', () => {
    const junk = file('junk', 'not a key');
    const other = pem('other', generateKeyPairSync('rsa', { modulusLength: 2048 }).publicKey);
    const wrong = [
      'sign-method=XX',
      'sign-method=RS256',
      'sign-method=HS256',
      `sign-method=RS256,priv-key=${folder}/missing`,
      `sign-method=RS256,priv-key=${junk}`,
      `sign-method=RS256,priv-key=${key('p256')}`,
      `sign-method=RS256,priv-key=${key('rsa')},pub-key=${other}`,
      `sign-method=RS256,priv-key=${key('rsa')},ttl=soon`,
    ];
    expect(wrong.map(problem)).toEqual([
      'auth: invalid auth options: auth: invalid auth signature method: sign-method must be RS, PS, ES or HS with 256, 384 or 512, or EdDSA',
      'auth: missing key data: sign-method=RS256 needs priv-key=FILE, or pub-key=FILE to only verify tokens',
      'auth: missing key data: sign-method=HS256 needs priv-key=FILE',
      'auth: invalid auth options: open /missing: no such file or directory',
      'invalid key: Key must be a PEM encoded PKCS1 or PKCS8 key: /junk',
      'key is not a valid RSA private key: /p256',
      "auth: public and private keys don't match: /other, /rsa",
      'auth: invalid auth options: time: invalid duration "soon"',
    ]);
  });

  it('are 5 minutes unless they say otherwise, and unknown ones are reported', () => {
    const read = readJwtOptions(`sign-method=HS256,priv-key=${secret},colour=red`);
    expect(read).toMatchObject({ ok: true, value: { ttlMs: 300_000, unknown: ['colour'] } });
  });
});
