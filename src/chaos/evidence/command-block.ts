/** Shows a command that repeats a run, for a reader who may have only the evidence and a checkout of their own. Pure. */

import { rerunPlace } from './causes.ts';
import { html, type Markup } from './markup.ts';

export interface CommandBlock {
  readonly command: string;
  /** The working folder of the run. */
  readonly folder: string | undefined;
  /**
   * What the command expects at `path`. A `scenario` and the `evidence` are there in the checkout of the search, and a
   * `download` is there in none.
   */
  readonly needs?: { readonly type: 'evidence' | 'scenario' | 'download'; readonly path: string };
  readonly links: readonly { readonly href: string; readonly text: string }[];
}

const preparations = {
  evidence: "In another checkout, first put the search's evidence there as",
  scenario: 'In another checkout, first save the scenario there as',
  download: 'First save the scenario there as',
} as const;

export function commandBlock({ command, folder, needs, links }: CommandBlock): Markup {
  const opened = links.map(
    ({ href, text }, at) => html`${at === 0 ? 'Open the ' : ', or the '}<a href="${href}">${text}</a>`,
  );
  return html`<pre class="command">${command}</pre>
<p class="note">${opened.length === 0 ? null : html`${opened}. `}The command repeats the run${rerunPlace(folder === undefined ? {} : { folder })}.${needs === undefined ? null : html` ${preparations[needs.type]} <code>${needs.path}</code>.`}</p>`;
}
