/** Builds HTML out of templates in which every text stays text. Pure. */
import { plainText } from '../../base/text/plain-text.ts';

/** Text that is HTML already. Only `html` and `trusted` make it. */
export class Markup {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

export type Content = string | number | Markup | null | readonly Content[];

const entities: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  "'": '&#39;',
};

/** Fills in a template. Texts are escaped, so they can stand between tags and in quoted attributes. Null is nothing. */
export function html(parts: TemplateStringsArray, ...values: readonly Content[]): Markup {
  return new Markup(parts.map((part, at) => part + markupOf(values[at] ?? null)).join(''));
}

/** Returns HTML that does not come from templates, such as our own style sheet. */
export function trusted(text: string): Markup {
  return new Markup(text);
}

function markupOf(value: Content): string {
  if (value === null) return '';
  if (value instanceof Markup) return value.text;
  if (typeof value === 'string' || typeof value === 'number')
    return plainText(String(value))
      .replace(/\p{Cs}/gu, '\ufffd')
      .replace(/[&<>"']/g, (character) => entities[character] ?? '');
  return value.map(markupOf).join('');
}

/** Shows the parts of a message that stand between backticks as code. */
export function withCode(message: string): Markup {
  return html`${message.split(/`([^`\n]+)`/).map((part, at) => (at % 2 === 0 ? part : html`<code>${part}</code>`))}`;
}
