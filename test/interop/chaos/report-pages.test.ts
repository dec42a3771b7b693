/** The pages of a failed search and of a failed scenario, in Chromium. */
import { execFile, spawnSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { z } from 'zod';
import { expectTimelineOf } from '../../chaos/evidence/drawn-timeline.ts';
import { chaosProject } from '../../e2e/chaos/project.ts';

const hasChromium = spawnSync('chromium', ['--version']).status === 0;
const screens = [
  { width: 1280, height: 800 },
  { width: 390, height: 844 },
] as const;

const view = z.object({
  /** The text that is visible without scrolling. */
  firstScreen: z.string(),
  overflow: z.number(),
  tooltips: z.number(),
  hiddenHeadings: z.number(),
  /** The diagrams that are scaled down, and the commands that are cut. */
  shrunkOrCut: z.number(),
  links: z.array(z.string()),
});

/** Runs in a page that shows the report in frames, because Chromium's window cannot be as narrow as a phone. */
const measure = `onload = () => document.body.textContent = encodeURIComponent(JSON.stringify(Array.from({ length: frames.length }, (_, at) => {
  const { document: page, innerWidth, innerHeight } = frames[at];
  const all = (selector) => [...page.querySelectorAll(selector)];
  return {
    firstScreen: all('h1, h3, p, pre').filter((one) => one.getBoundingClientRect().bottom <= innerHeight).map((one) => one.innerText).join('\\n'),
    overflow: Math.max(0, page.documentElement.scrollWidth - innerWidth),
    tooltips: all('body [title], body title').length,
    hiddenHeadings: all('.grid thead').filter((one) => one.getBoundingClientRect().height < 10).length,
    shrunkOrCut: all('.calls svg').filter((one) => one.checkVisibility() && one.getBoundingClientRect().width < one.width.baseVal.value - 1).length
      + all('.command').filter((one) => one.scrollWidth > one.clientWidth).length,
    links: all('a').map((one) => one.href),
  };
})))`;

async function viewsOf(page: string, folder: string): Promise<readonly z.infer<typeof view>[]> {
  const frames = screens.map(
    ({ width, height }) => `<iframe src="${pathToFileURL(page)}" width="${width}" height="${height}"></iframe>`,
  );
  writeFileSync(join(folder, 'frames.html'), `<script>${measure}</script>${frames.join('')}`);
  const flags = [
    ...['--headless', '--no-sandbox', '--disable-gpu', '--no-first-run', '--user-data-dir=profile'],
    ...['--disable-background-networking', '--disable-component-update', '--allow-file-access-from-files'],
  ];
  const { stdout } = await promisify(execFile)('chromium', [...flags, '--dump-dom', 'frames.html'], { cwd: folder });
  const views = JSON.parse(decodeURIComponent(/<body>(.*)<\/body>/s.exec(stdout)?.[1] ?? ''));
  return z.array(view).length(screens.length).parse(views);
}

function isBroken(link: string): boolean {
  const { hash } = new URL(link);
  const file = fileURLToPath(link);
  return !existsSync(file) || (hash !== '' && !readFileSync(file, 'utf8').includes(`id="${hash.slice(1)}"`));
}

it.skipIf(!hasChromium)('the first screen has the cause and the command (needs chromium)', async (context) => {
  const example = (name: string): string =>
    readFileSync(join(import.meta.dirname, '../../../examples/chaos/double-charge', name), 'utf8');
  const { folder, chaos, read, repeatsElsewhere } = chaosProject(context, {
    ...Object.fromEntries(
      ['Procfile', 'clusterctl.yaml', 'payments.mjs', 'shop.mjs'].map((name) => [name, example(name)]),
    ),
    's.yaml': `cluster: { procfile: Procfile }
actions: { pay: { http: "POST http://localhost:$CLUSTERCTL_PORT_WEB/orders/$CLUSTERCTL_ACTION_ID", atomic: true, settleWithin: 1s } }
settle: 0s
explore: { only: [call --lose-response] }`,
  });
  // As by default, the evidence of the search is outside the project.
  const search = join(chaosProject(context, {}).folder, 'search');
  await chaos(`explore s.yaml --report ${search}`, 1);
  await repeatsElsewhere(search);
  await chaos('run found/pay-1.yaml --report run', 1);

  for (const run of [`${search}/trial-1`, 'run'])
    expectTimelineOf(JSON.parse(read(`${run}/result.json`)), read(`${run}/report.html`));

  const pages = [
    { page: search, command: 'found/pay-1.yaml', link: `${search}/trial-1` },
    { page: `${search}/trial-1`, command: 'trial-1.yaml', link: search, anchor: '#item-1' },
    { page: join(folder, 'run'), command: 'found/pay-1.yaml' },
  ];
  for (const { page, command, link, anchor = '' } of pages)
    for (const { firstScreen, links, ...flaws } of await viewsOf(join(page, 'report.html'), folder)) {
      expect(firstScreen).toMatch(/failed.*done twice.*(?:loses the response|--lose-response)/s);
      expect(firstScreen).toContain(`clusterctl chaos run ${command}`);
      expect(firstScreen).toMatch(/Open the (?:trial and its timeline, or the )?scenario/);
      expect(firstScreen).not.toContain(dirname(folder));
      expect(flaws).toEqual({ overflow: 0, tooltips: 0, hiddenHeadings: 0, shrunkOrCut: 0 });
      expect(links.filter(isBroken)).toEqual([]);
      if (link !== undefined) expect(links).toContain(pathToFileURL(join(link, 'report.html')).href + anchor);
    }
});
