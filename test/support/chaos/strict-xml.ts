/** Parses XML as strictly as the specification asks for, without entities of its own, CDATA and processing instructions. */

export interface Element {
  readonly name: string;
  readonly attributes: Readonly<Record<string, string>>;
  readonly children: readonly Element[];
  /** The text between the tags, without that of the children. */
  readonly text: string;
}

const token =
  /<\?xml version="1\.0" encoding="UTF-8"\?>|<\/(?<end>[A-Za-z][\w.-]*)>|<(?<start>[A-Za-z][\w.-]*)(?<attributes>(?:\s+[A-Za-z][\w.-]*="[^"<]*")*)\s*(?<empty>\/?)>|(?<text>[^<]+)/uy;
const characters = /^[\t\n\r\u0020-\ud7ff\ue000-\ufffd\u{10000}-\u{10ffff}]*$/u;
const entities: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" };

/** Returns the root element. Throws if the text is not well-formed. */
export function parseXml(text: string): Element {
  if (!characters.test(text)) throw new Error('there is a character that XML does not allow');
  interface Open {
    readonly name: string;
    readonly attributes: Record<string, string>;
    readonly children: Element[];
    text: string;
  }
  const document: Open = { name: '', attributes: {}, children: [], text: '' };
  const open = [document];
  for (token.lastIndex = 0; token.lastIndex < text.length;) {
    const at = token.lastIndex;
    const { end, start, attributes = '', empty, text: between } = token.exec(text)?.groups ?? {};
    const parent = open.at(-1);
    if (token.lastIndex === 0 || parent === undefined) throw new Error(`not well-formed at ${text.slice(at, at + 60)}`);
    if (between !== undefined) parent.text += decoded(between);
    if (end !== undefined && (open.pop()?.name !== end || open.length === 0))
      throw new Error(`</${end}> closes nothing`);
    if (start === undefined) continue;
    const element: Open = { name: start, attributes: {}, children: [], text: '' };
    for (const [, name = '', value = ''] of attributes.matchAll(/([\w.-]+)="([^"]*)"/g)) {
      if (name in element.attributes) throw new Error(`${name} is there twice`);
      element.attributes[name] = decoded(value);
    }
    parent.children.push(element);
    if (empty === '') open.push(element);
  }
  const [root, ...others] = document.children;
  if (open.length !== 1 || root === undefined || others.length > 0 || document.text.trim() !== '')
    throw new Error('a document has one root element');
  return root;
}

function decoded(text: string): string {
  return text.replace(/&([^;\s]*);?/g, (whole, name: string) => {
    const character = whole.endsWith(';') ? entities[name] : undefined;
    if (character === undefined) throw new Error(`${whole} is no entity`);
    return character;
  });
}
