/** Writes YAML in which every text stays text. */
import { Document, visit } from 'yaml';
import { signature } from './application.ts';

/** Returns a signed file of YAML documents. Both engines read YAML 1.1, where `no`, `1:30` and some line breaks of Unicode are special. */
export function yamlFile(format: string, app: string, documents: readonly object[]): string {
  const texts = documents.map((content) => {
    const document = new Document(content, { aliasDuplicateObjects: false, compat: 'yaml-1.1' });
    visit(document, {
      Scalar(_, node) {
        if (typeof node.value === 'string' && !/^[A-Za-z][\w./-]*$/.test(node.value)) node.type = 'QUOTE_DOUBLE';
      },
    });
    return document.toString({ doubleQuotedAsJSON: true, lineWidth: 0 });
  });
  const escaped = (character: string) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
  const body = texts.join('---\n').replace(/[\x7f-\x9f\u2028\u2029\ufeff\ufffe\uffff]/g, escaped);
  return `# ${signature(format, app)}\n${body}`;
}
