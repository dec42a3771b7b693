/** `export compose` and the fault preset `compose` on a real Docker engine. */
import { execa } from 'execa';
import { beforeAll, expect, it } from 'vitest';
import { exportedShop, faultAndHeal, page, webPort } from '../exported-shop.ts';

const shop = exportedShop('compose');
const compose = async (...words: string[]) =>
  (await execa('docker', ['compose', ...words], { cwd: shop.folder })).stdout;

beforeAll(async () => {
  await shop.create();
  await compose('up', '--wait');
}, 600_000);

it.each(['1', '2'])('replica %s serves what the task has read from the snapshot', async (index) => {
  const address = await compose('port', '--index', index, 'web', String(webPort));
  expect(await (await fetch(`http://${address}`)).text()).toBe(page);
});

it('the members lose no write under any fault of the preset', { timeout: 900_000 }, async () => {
  const endpoints = [23791, 23792, 23793].map((port) => `http://127.0.0.1:${port}`);
  const faults = ['kill leader', 'stop leader', 'pause leader', 'restart follower', 'partition --isolate leader'];
  expect(await shop.play({ endpoints, faults: 'compose' }, faults.flatMap(faultAndHeal))).toMatch(/exit 0$/);
});
