import { expect, it } from 'vitest';
import { maskPasswords, shownUrl } from '../../../src/base/text/shown-url.ts';

it.each([
  ['http://user:p@ss@a:1/x@y', 'http://a:1/x@y'],
  ['https://token@a/?q=@', 'https://a/?q=@'],
  ['http://a:1', 'http://a:1'],
  ['unix://a@b', 'unix://a@b'],
])('%s is shown as %s', (url, shown) => expect(shownUrl(url)).toBe(shown));

it.each(["{ password: '***' }", "{'password': '***'}"])('masks the password in the printed object %s', (masked) =>
  expect(maskPasswords(masked.replace('***', 'a b'))).toBe(masked),
);

it.each([
  'http://me@example.org:***@localhost/',
  '{ run: "psql postgres://localhost/db?password=***&ssl=1" }',
  '{ etcdctl: --user root:***, on: leader }',
  "curl -u 'root:***' localhost",
  'DSN=shop:***@tcp(localhost:3306)/shop?parseTime=true',
  'migrate -database mysql://shop:***@tcp(localhost)/shop',
  'app -dsn "shop:***@/shop"',
  'login root:***',
  'user add bob:***',
  'PGPASSWORD=*** psql',
  'etcdctl --password *** get a',
  String.raw`curl -d "{\"id\":\"$ID\",\"password\":\"***\"}" localhost`,
])('masks the password in %s', (masked) => {
  for (const password of ['secret', "it's", 'a@b:c'])
    expect(maskPasswords(masked.replace('***', password))).toBe(masked);
});

it.each(['curl "localhost/a?access_token=***&b=1"', 'GET /a?b=1&apiKey=*** 200', "-d 'name=a&password1=***'"])(
  'masks the token in %s',
  (masked) => expect(maskPasswords(masked.replace('***', 'eyJhbGciOi.J9-x'))).toBe(masked),
);

it('masks a key that is the user name of a URL', () => {
  const dsn = (key: string) => `--dsn https://${key}@errors.example.org/42`;
  expect(maskPasswords(dsn('0123456789abcdef0123456789abcdef'))).toBe(dsn('***'));
});

it.each([
  'https://deploy@example.org/a.git',
  'postgres://the_user_of_the_application@localhost/db',
  'localhost/a?token=order-number-$CLUSTERCTL_ACTION_ID&key=a-key-of-the-store&page_token=2',
  'http://localhost:80/a@b',
  'redis-cli -u redis://localhost:1',
  'PGPASSWORD="$SECRET" psql',
  'http://a:$SECRET@b/',
  'shop:$SECRET@tcp(localhost)/shop',
  "{ from:'@/lib' }",
])('leaves %s as it is', (text) => {
  expect(maskPasswords(text)).toBe(text);
});

it.each([
  '{"req":{"headers":{"host":"a","authorization":"Bearer ***","accept":"*/*"}}}',
  '{"Proxy-Authorization": "Basic ***"}',
  '{"Authorization":["Token ***"]}',
  '{"authorization":"***"}',
  String.raw`{"msg":"{\"authorization\":\"Bearer ***\"}"}`,
  "{ host: 'a', authorization: 'Bearer ***' }",
  "{'Authorization': 'Bearer ***'}",
  "[(b'authorization', b'Bearer ***')]",
  '{"HTTP_AUTHORIZATION"=>"Bearer ***", "HTTP_HOST"=>"a"}',
  '{"Authorization" => "Bearer ***"}',
  '{:authorization=>"Bearer ***"}',
  '{authorization: "Bearer ***"}',
])('masks the authorization header that a logger prints as %s', (masked) => {
  expect(maskPasswords(masked.replace('***', 'eyJhbGciOi.J9-x/+='))).toBe(masked);
});

it.each(['{"cookie":"***"}', "{ cookie: '***' }", "{ 'set-cookie': [ '***' ] }", '{"HTTP_COOKIE"=>"***"}'])(
  'masks the cookies that a logger prints as %s',
  (masked) => expect(maskPasswords(masked.replace('***', 'theme=dark; sid=s%3Aab.cd'))).toBe(masked),
);

it('masks each cookie of a list', () => {
  expect(maskPasswords('{"set-cookie":["a=1; Path=/","sid=abc"],"x":["y"]}')).toBe(
    '{"set-cookie":["***","***"],"x":["y"]}',
  );
});

it.each([
  'headers: { Authorization: "Bearer $API_TOKEN" }',
  'headers: { Cookie: "sid=$SESSION" }',
  '{"authorization":"","cookie":null}',
  '{"fortune_cookie":"be bold"}',
])('keeps %s', (text) => expect(maskPasswords(text)).toBe(text));
