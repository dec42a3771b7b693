import { expect, it } from 'vitest';
import { localServices, publishedPorts } from '../../../src/cli/init/services.ts';

const web = { name: 'web', command: 'serve', settings: {} };

it('declares each local server once, with all of its variables', () => {
  const env = {
    DATABASE_URL: 'postgresql+psycopg://shop:secret@localhost/shop',
    REDIS_URL: 'redis://127.0.0.1:6380/0',
    CELERY_BROKER_URL: 'redis://localhost:6380/1',
    SMTP_PORT: '1025',
  };
  expect(localServices(env, new Map(), [web])).toEqual([
    { name: 'db', port: 5432, variables: ['DATABASE_URL'] },
    { name: 'cache', port: 6380, variables: ['REDIS_URL', 'CELERY_BROKER_URL'] },
    { name: 'smtp', port: 1025, variables: ['SMTP_PORT'] },
  ]);
});

it('leaves out other machines, the application, and servers that the Procfile runs', () => {
  const env = {
    DATABASE_URL: 'postgres://db.example.com/shop',
    DB_HOST: 'db.example.com',
    DB_PORT: '5432',
    APP_URL: 'http://localhost:3000',
    VITE_PORT: '5173',
    REDIS_URL: 'redis://localhost',
  };
  expect(localServices(env, new Map(), [{ ...web, command: 'redis-server' }])).toEqual([]);
});

it('takes names and fixed ports from a Compose file', () => {
  const compose = `services:
  postgres: { ports: ["127.0.0.1:\${PG:-5433}:5432"] }
  web: { ports: [{ published: 9000, target: 80 }, "53:53/udp"] }
  app: { build: ., ports: ["3000:3000"] }
  random: { ports: [6379] }`;
  const { names, notes } = publishedPorts('compose.yaml', compose, {}, []);
  expect(localServices({ STORE: 'localhost:5433' }, names, [web])).toEqual([
    { name: 'postgres', port: 5433, variables: ['STORE'] },
    { name: 'web-2', port: 9000, variables: [] },
  ]);
  expect(notes.at(-1)).toMatch(/not declared.*: app, random$/);
});

it.each([
  ['sissbruecker/linkding:latest', 'linkding'],
  [`listmonk/listmonk:\${TAG:-latest}`, 'github.com/knadh/listmonk'],
  ['localhost:5000/acme/my-shop@sha256:0a1b', '@acme/My_Shop'],
  ['shop', 'github.com/acme/shop/v2'],
])('does not take the image %s of the project %s for a service', (image, project) => {
  const compose = `services:
  app: { image: "${image}", ports: ["9000:9000"] }
  db: { image: "postgres:17", ports: ["5432:5432"] }`;
  expect([...publishedPorts('compose.yaml', compose, {}, [project]).names]).toEqual([[5432, 'db']]);
});

it('takes an empty host for a service that is switched off, unless the port is that of a known server', () => {
  const env = { MAIL_HOST: '', MAIL_PORT: '587', DB_HOST: '', DB_PORT: '5432' };
  expect(localServices(env, new Map(), [web])).toEqual([{ name: 'db', port: 5432, variables: ['DB_PORT'] }]);
});
