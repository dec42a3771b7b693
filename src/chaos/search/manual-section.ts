/**
 * Quotes sections of the manual for the page of a search. It knows only the Markdown that those sections use. Their links
 * become text, because the other pages are not in the evidence.
 */

import { join } from 'node:path';
import { hasOwnFile, readOwnFile } from '../../base/own-files.ts';
import { type Content, html, type Markup, withCode } from '../evidence/markup.ts';

export interface ManualSection {
  readonly title: string;
  readonly body: Markup;
}

/** `references` are the `manual` of fixes. One that the installation lacks is left out. */
export function readManualSections(
  references: readonly string[],
  manualFolder: string,
): ReadonlyMap<string, ManualSection> {
  return new Map(
    [...new Set(references)].flatMap((reference) => {
      const [page = '', anchor] = reference.slice(reference.lastIndexOf('reference/')).split('#');
      const file = join(manualFolder, page);
      const section = hasOwnFile(file) ? sectionOf(readOwnFile(file).toString(), anchor) : null;
      return section === null ? [] : [[reference, section] as const];
    }),
  );
}

/** A block is fenced code, a heading, or the lines up to the next of those or an empty line. */
const block = /^```.*\n[\s\S]*?^```$|^#+ .*|(?:^(?!```|#+ ).+\n?)+/gm;
const heading = /^(#+) (.*)/;

/** Returns the text from the heading with this anchor to the next heading. Without an anchor, it is the whole page. */
function sectionOf(page: string, anchor: string | undefined): ManualSection | null {
  const blocks = page.match(block) ?? [];
  const titleOf = (text = '') => heading.exec(text)?.[2];
  const start =
    anchor === undefined ? 0 : blocks.findIndex((text) => titleOf(text)?.toLowerCase().replaceAll(' ', '-') === anchor);
  const title = titleOf(blocks[start]);
  if (title === undefined) return null;
  const rest = blocks.slice(start + 1);
  const end = anchor === undefined ? -1 : rest.findIndex((text) => heading.test(text));
  return { title, body: html`${(end < 0 ? rest : rest.slice(0, end)).map(blockMarkup)}` };
}

function blockMarkup(text: string): Markup {
  const lines = text.trimEnd().split('\n');
  if (text.startsWith('```')) return html`<pre>${lines.slice(1, -1).join('\n')}</pre>`;
  if (heading.test(text)) return html`<h4>${text.replace(heading, '$2')}</h4>`;
  if (text.startsWith('|')) {
    const [titles = [], , ...rows] = lines.map((line) =>
      line
        .split(/(?<!\\)\|/)
        .slice(1, -1)
        .map(inline),
    );
    return html`<div class="scrolls"><table><thead><tr>${titles.map((cell) => html`<th>${cell}</th>`)}</tr></thead>
<tbody>${rows.map((cells) => html`<tr>${cells.map((cell) => html`<td class="wide">${cell}</td>`)}</tr>`)}</tbody></table></div>`;
  }
  const [lead = '', ...items] = text.split(/^(?:-|\d+\.) /m);
  return html`${lead === '' ? null : html`<p>${inline(lead)}</p>`}${items.length === 0 ? null : html`<ul>${items.map((item) => html`<li>${inline(item)}</li>`)}</ul>`}`;
}

function inline(text: string): Content {
  const unlinked = text.trim().replace(/\[([^\]]*)\]\([^)]*\)/g, '$1');
  return unlinked.split('**').map((part, at) => (at % 2 === 0 ? withCode(part) : html`<b>${withCode(part)}</b>`));
}
