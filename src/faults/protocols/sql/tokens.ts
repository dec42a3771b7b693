/** Splits SQL into statements and tokens. Accepts any text, including truncated text. Pure. */

/** `mysql-verbatim` is MySQL in the mode NO_BACKSLASH_ESCAPES. */
export type Dialect = 'postgres' | 'mysql' | 'mysql-verbatim';

export interface Token {
  readonly type: 'word' | 'quoted' | 'literal' | 'parameter' | 'symbol';
  /** A word is in lower case, a quoted name has no quotes, and a parameter is its index from 0. */
  readonly text: string;
  /** The number of enclosing parentheses and brackets. A pair does not enclose its own two tokens. */
  readonly depth: number;
  /** Where the token begins and ends in the SQL, with its quotes. */
  readonly start: number;
  readonly end: number;
}

export type Tokens = readonly Token[];

const verbatim = (quote: string) => `(?:${quote}[^${quote}]*${quote}?)+`;
const escaped = (quote: string) => String.raw`(?:${quote}[^${quote}\\]*(?:\\.[^${quote}\\]*)*${quote}?)+`;
/** In PostgreSQL, a string goes on in the next string if a line break is between them, and keeps its escapes. */
const continuation = String.raw`[ \t\f\v]*(?:--[^\n\r]*)?[\n\r](?:[ \t\f\v\n\r]|--[^\n\r]*[\n\r])*`;

function lexer(parts: Readonly<Record<'comment' | 'literal' | 'quoted' | 'parameter', string>>): RegExp {
  const { comment, literal, quoted, parameter } = parts;
  const word = String.raw`[A-Za-z_\x80-\xff][\w$\x80-\xff]*`;
  return new RegExp(
    String.raw`([\0- ]+|${comment})|(${quoted})|(${parameter})|(${literal}|\d[\w.]*)|(${word})|/\*|.`,
    'sy',
  );
}

function mysqlLexer(string: (quote: string) => string): RegExp {
  return lexer({
    comment: String.raw`(?:#|--(?=\s))[^\n]*|/\*.*?(?:\*/|$)`,
    literal: string("'"),
    quoted: `${verbatim('`')}|${string('"')}`,
    parameter: String.raw`\?`,
  });
}

const lexers: Readonly<Record<Dialect, RegExp>> = {
  postgres: lexer({
    comment: String.raw`--[^\n\r]*`,
    literal: String.raw`[Ee]${escaped("'")}(?:${continuation}${escaped("'")})*|${verbatim("'")}|(?<tag>\$[\w\x80-\xff]*\$).*?(?:\k<tag>|$)`,
    quoted: verbatim('"'),
    parameter: String.raw`\$\d+`,
  }),
  mysql: mysqlLexer(escaped),
  'mysql-verbatim': mysqlLexer(verbatim),
};

/** Leaves out empty statements, to which a server does not respond. */
export function tokenize(sql: string, dialect: Dialect): readonly Tokens[] {
  const pattern = lexers[dialect];
  const statements: Tokens[] = [];
  let tokens: Token[] = [];
  let [depth, parameters] = [0, 0];
  pattern.lastIndex = 0;
  for (let found = pattern.exec(sql); found !== null; found = pattern.exec(sql)) {
    const [text, space, quoted, parameter, literal] = found;
    if (space) continue;
    const [start, end] = [found.index, pattern.lastIndex];
    if (quoted) tokens.push({ type: 'quoted', text: text.slice(1, -1), depth, start, end });
    else if (parameter) {
      const index = text === '?' ? parameters++ : Number(text.slice(1)) - 1;
      tokens.push({ type: 'parameter', text: String(index), depth, start, end });
    } else if (literal) tokens.push({ type: 'literal', text, depth, start, end });
    else if (found.at(-1)) tokens.push({ type: 'word', text: text.replace(/[A-Z]+/g, lowerCase), depth, start, end });
    else if (text === '/*') pattern.lastIndex = nestedCommentEnd(sql, pattern.lastIndex);
    else if (text === ';' && depth === 0) {
      if (tokens.length > 0) statements.push(tokens);
      tokens = [];
    } else {
      if (')]'.includes(text)) depth--;
      tokens.push({ type: 'symbol', text, depth, start, end });
      if ('(['.includes(text)) depth++;
    }
  }
  return tokens.length > 0 ? [...statements, tokens] : statements;
}

function lowerCase(letters: string): string {
  return letters.toLowerCase();
}

function nestedCommentEnd(sql: string, start: number): number {
  const delimiter = /\/\*|\*\/|$/g;
  delimiter.lastIndex = start;
  for (let depth = 1; depth > 0;) depth += delimiter.exec(sql)?.[0] === '/*' ? 1 : -1;
  return delimiter.lastIndex;
}

/** Whether the token is one of these keywords or symbols. */
export function is(token: Token | undefined, ...texts: readonly string[]): boolean {
  return (token?.type === 'word' || token?.type === 'symbol') && texts.includes(token.text);
}

export function isName(token: Token | undefined): boolean {
  return token?.type === 'word' || token?.type === 'quoted';
}

/** Returns the index of the first of these keywords at the depth of the first token, or the number of tokens. */
export function indexOf(tokens: Tokens, ...keywords: readonly string[]): number {
  const index = tokens.findIndex(
    (token, at) => token.depth === tokens[0]?.depth && is(token, ...keywords) && !is(tokens[at - 1], '.', 'distinct'),
  );
  return index < 0 ? tokens.length : index;
}

export function before(tokens: Tokens, ...keywords: readonly string[]): Tokens {
  return tokens.slice(0, indexOf(tokens, ...keywords));
}

export function after(tokens: Tokens, ...keywords: readonly string[]): Tokens {
  return tokens.slice(indexOf(tokens, ...keywords) + 1);
}

/** Splits at the commas that have the depth of the first token. */
export function splitList(tokens: Tokens): readonly Tokens[] {
  const items: Token[][] = tokens.length === 0 ? [] : [[]];
  for (const token of tokens) {
    if (token.depth === tokens[0]?.depth && is(token, ',')) items.push([]);
    else items.at(-1)?.push(token);
  }
  return items;
}
