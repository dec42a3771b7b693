import { expect, it } from 'vitest';
import { serverPort, withServerPort } from '../../../src/supervisor/ports/server-port.ts';

it.each([
  'bin/rails server -p 3000',
  'unset PORT && env RUBY_DEBUG_OPEN=true bundle exec rails s -b 0.0.0.0 --port=3000',
  'bundle exec puma -b tcp://127.0.0.1:3000',
  'python manage.py migrate && python manage.py runserver 3000',
  './manage.py runserver --noreload 0.0.0.0:3000',
  'gunicorn --timeout 1200 --bind ":3000" shop.wsgi',
  'env DEBUG=1 PORT=3000 node server.js',
])('replaces the port of %s', (command) => {
  expect(serverPort(command)).toBe(3000);
  expect(withServerPort(command, 13001)).toBe(command.replace('3000', '13001'));
});

it("replaces Django's default port", () => {
  expect(withServerPort('./manage.py runserver --noreload', 13001)).toBe('./manage.py runserver 13001 --noreload');
});

it.each([
  'bin/rails server -p $PORT',
  './manage.py runserver $PORT',
  'redis-server --port 6379',
  'bin/rails server & psql -p 5432',
  'DB_PORT=5432 node server.js',
  'docker compose exec web bin/rails server -p 3000',
])('leaves %s unchanged', (command) => {
  expect(serverPort(command)).toBeNull();
  expect(withServerPort(command, 13001)).toBe(command);
});
