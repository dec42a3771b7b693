// biome-ignore-all lint/suspicious/noTemplateCurlyInString: Compose and Spring have this syntax.
import { expect, it } from 'vitest';
import { composeDatabases } from '../../../../src/run/isolation/files/frameworks/compose.ts';
import { springDatabases } from '../../../../src/run/isolation/files/frameworks/spring.ts';

it.each([
  "['MYSQL_DATABASE=shop', 'MYSQL_USER=app', 'MYSQL_PASSWORD=a=$$b', 'MYSQL_ROOT_PASSWORD=${ROOT:-unused}']",
  '{ MARIADB_DATABASE: "${NAME:-shop}", MARIADB_USER: app, MARIADB_PASSWORD: a=$$b, MARIADB_ROOT_PASSWORD: $ROOT }',
])("Compose's %s has two logins", (environment) => {
  const content = `services:\n  web:\n  db:\n    environment: ${environment}`;
  expect(composeDatabases('compose.yaml', content, { ROOT: 'boss' })).toMatchObject([
    { scheme: 'mysql', user: 'app', password: 'a=$b', database: 'shop' },
    { scheme: 'mysql', user: 'root', password: 'boss', database: 'shop' },
  ]);
});

it("Spring's variables come before its properties", () => {
  const content = 'spring.datasource.url = jdbc:mysql://localhost/shop\nspring.datasource.username=${WHO:app}\r\n';
  expect(springDatabases('file', content, { SPRING_DATASOURCE_PASSWORD: 'pw' })).toMatchObject([
    { scheme: 'mysql', user: 'app', password: 'pw', database: 'shop', localPort: 3306 },
  ]);
});
