/** A user's YAML file, with its values and their positions. Parsing takes linear time for any input. */
import {
  Composer,
  type Document,
  isAlias,
  isMap,
  isSeq,
  Lexer,
  LineCounter,
  type Node,
  type ParsedNode,
  Parser,
  visit,
} from 'yaml';
import { err, type Result } from '../result.ts';
import { keyText, type ReadScalar, ValueReader, type YamlProblem } from './yaml-values.ts';

/** How deeply lists and maps can be nested. */
const depthMax = 100;

export interface YamlRules {
  /**
   * Follows Go's parser: only the first document is read, the last duplicate key wins, and a comment may follow a value
   * without a space. Otherwise each of these is an error.
   */
  readonly lenient: boolean;
}

/** The keys above a value, outermost first. An item of a list has its position. */
export type YamlPath = readonly PropertyKey[];

export class YamlText {
  readonly #text: string;
  readonly #rules: YamlRules;
  readonly #lines = new LineCounter();
  readonly #contents: ParsedNode | null;
  readonly #targets: ReadonlyMap<unknown, Node>;
  readonly #pairs = new Map<unknown, ReadonlyMap<string, { readonly key: unknown; readonly value: unknown }>>();
  #last = { lineStart: 0, offset: 0, column: 1 };
  /** Why the text is not valid YAML, in the order of the text. Empty if it is. */
  readonly problems: readonly YamlProblem[];

  constructor(text: string, rules: YamlRules = { lenient: false }) {
    // YAML accepts this as a line end, but its parser does not.
    this.#text = text.replace(/\r(?!\n)/g, '\n');
    this.#rules = rules;
    const { documents, tooDeep } = parseDocuments(this.#text, this.#lines);
    const [first, second] = documents;
    this.#contents = first === undefined || tooDeep !== null ? null : first.contents;
    this.#targets = this.#contents === null ? new Map() : aliasTargets(this.#contents);
    const problems = tooDeep === null ? problemsOf(first, second, rules) : [tooDeep];
    const [error] = rules.lenient || tooDeep !== null ? [] : (first?.errors ?? []);
    const cause = error === undefined ? null : this.#whitespaceAt(error.pos);
    this.problems = cause === null ? problems : [cause];
  }

  /** Finds a no-break space where YAML needs a space, as in text that was copied from a web page. */
  noBreakSpace(): YamlProblem | null {
    const offset = this.#searchSyntax(/(?:^[ -]*|:|^ *[\w.-]+: +)[\u00a0\u2007\u202f]/gm, 0);
    if (offset === null) return null;
    const message = `a no-break space ${
      this.#text
        .slice(0, offset)
        .replace(/ {1,8}$/, '')
        .endsWith(':')
        ? 'after the colon'
        : 'in the indentation'
    }`;
    return { offset, message, hint: 'replace it with a plain space' };
  }

  /** Finds the whitespace behind a syntax error. The parser reports only its effects, often on the previous line. */
  #whitespaceAt([start, end]: readonly [number, number]): YamlProblem | null {
    const isNear = (offset: number) => this.#lines.linePos(offset).line <= this.#lines.linePos(end).line + 1;
    const offset = this.#searchSyntax(/^ *\t(?=[ \t]*[^\s#])/gm, this.#text.lastIndexOf('\n', start));
    if (offset !== null && isNear(offset))
      return { offset, message: 'a tab in the indentation', hint: 'YAML is indented with spaces' };
    const space = this.noBreakSpace();
    return space !== null && isNear(space.offset) ? space : null;
  }

  /** Returns the offset of the last character of the first match outside of comments, quotes and block scalars. */
  #searchSyntax(pattern: RegExp, from: number): number | null {
    const pieces: string[] = [];
    let at = 0;
    visit(this.#contents, {
      Scalar: (_, { type, range }) => {
        if (type === 'PLAIN' || range == null || range[0] < at) return;
        pieces.push(this.#text.slice(at, range[0]), this.#text.slice(range[0], range[1]).replace(/./g, 'x'));
        at = range[1];
      },
    });
    const syntax = [...pieces, this.#text.slice(at)]
      .join('')
      .replace(/(?<!\S)#.*/g, (comment) => '#'.repeat(comment.length));
    pattern.lastIndex = Math.max(0, from);
    return pattern.test(syntax) ? pattern.lastIndex - 1 : null;
  }

  /**
   * Converts the document to arrays, objects and the results of `readScalar`. An empty file gives null. Fails with the
   * first problem.
   */
  read(readScalar: ReadScalar = ({ value }) => value): Result<unknown, YamlProblem> {
    const [problem] = this.problems;
    if (problem !== undefined) return err(problem);
    return new ValueReader(this.#targets, this.#rules.lenient, readScalar).read(this.#contents);
  }

  /** Returns the offset of the value or key at `path`, or else that of its nearest ancestor. */
  offsetAt(path: YamlPath, target: 'key' | 'value'): number {
    let node: unknown = this.#contents;
    let offset = startOf(node) ?? 0;
    for (const [index, step] of path.entries()) {
      const here = this.#targets.get(node) ?? node;
      if (isMap(here)) {
        const pair = this.#pairsOf(here).get(String(step));
        if (pair === undefined) return offset;
        const isTarget = target === 'key' && index === path.length - 1;
        offset = (isTarget ? null : startOf(pair.value)) ?? startOf(pair.key) ?? offset;
        node = pair.value;
      } else if (isSeq(here) && typeof step === 'number') {
        node = here.items[step];
        offset = startOf(node) ?? offset;
      } else return offset;
    }
    return offset;
  }

  /** Returns line and column (in code points), both from 1. Ascending offsets are the cheapest. */
  position(offset: number): { readonly line: number; readonly column: number } {
    const { line, col } = this.#lines.linePos(Math.min(offset, this.#text.length));
    const lineStart = offset - (col - 1);
    const known = this.#last.lineStart === lineStart && this.#last.offset <= offset;
    const { offset: from, column } = known ? this.#last : { offset: lineStart, column: 1 };
    this.#last = { lineStart, offset, column: column + [...this.#text.slice(from, offset)].length };
    return { line: Math.max(1, line), column: this.#last.column };
  }

  #pairsOf(map: { readonly items: readonly { readonly key: unknown; readonly value: unknown }[] }) {
    const known = this.#pairs.get(map) ?? new Map(map.items.map((pair) => [keyText(pair.key), pair]));
    this.#pairs.set(map, known);
    return known;
  }
}

/** Parses all documents of the text, or none if lists and maps are nested too deeply. */
function parseDocuments(
  text: string,
  lines: LineCounter,
): { readonly documents: readonly Document.Parsed[]; readonly tooDeep: YamlProblem | null } {
  let tooDeep: YamlProblem | null = null;
  const parser = new Parser(lines.addNewLine);
  function* tokens() {
    lines.addNewLine(0);
    for (const lexeme of new Lexer().lex(text)) {
      yield* parser.next(lexeme);
      // The stack holds everything that the parser is in the middle of: the document, and each list and map.
      if (parser.stack.length <= depthMax + 1) continue;
      const message = `more than ${depthMax} levels of nested lists and maps`;
      tooDeep = { offset: parser.offset - lexeme.length, message, hint: 'this is not a settings file' };
      return;
    }
    yield* parser.end();
  }
  // Checking for duplicate keys here would take quadratic time.
  const composer = new Composer({ schema: 'core', uniqueKeys: false });
  const documents = [...composer.compose(tokens(), true, text.length)];
  return { documents, tooDeep };
}

function problemsOf(
  first: Document.Parsed | undefined,
  second: Document.Parsed | undefined,
  { lenient }: YamlRules,
): YamlProblem[] {
  const errors =
    first?.errors.filter(({ message }) => !lenient || !message.startsWith('Comments must be separated')) ?? [];
  const problems: YamlProblem[] = errors.map(({ pos, message }) => ({ offset: pos[0], message }));
  if (second === undefined || lenient) return problems;
  return [
    ...problems,
    {
      offset: second.range[0],
      message: 'a second document begins here',
      hint: 'remove the --- line, or split the file',
    },
  ];
}

/** Returns the node that each alias stands for, which is the last one before it with the same anchor. */
function aliasTargets(contents: ParsedNode): ReadonlyMap<unknown, Node> {
  const anchors = new Map<string, Node>();
  const targets = new Map<unknown, Node>();
  visit(contents, {
    Node(_, node) {
      if (isAlias(node)) {
        const target = anchors.get(node.source);
        if (target !== undefined) targets.set(node, target);
      } else if (node.anchor !== undefined) anchors.set(node.anchor, node);
    },
  });
  return targets;
}

function startOf(node: unknown): number | null {
  const range = (node as Node | null)?.range; // keys and values of a parsed document are nodes or null
  return range === undefined || range === null || range[0] === range[1] ? null : range[0];
}
