/**
 * Parses the structure of a POSIX shell script, without expanding anything. It accepts any text: reporting syntax
 * errors is left to the shell. Pure.
 */

/** Pipelines that are joined by `&&` and `||`. */
export interface Statement {
  readonly commands: readonly ShellCommand[];
  /** Whether it ends with `&`. */
  readonly isBackground: boolean;
  /** Whether it starts with `!`. */
  readonly isNegated: boolean;
  /** The line of the script on which it starts, counted from 1. */
  readonly line: number;
}

export interface ShellCommand {
  /** The operator between the previous command and this one. Null for the first of a statement. */
  readonly operator: '&&' | '||' | '|' | null;
  /** The words as written, with quotes and redirections. A compound command has its keyword and its header. */
  readonly words: readonly string[];
  /** The statements between `if`, `elif`, `while` or `until` and the body. */
  readonly conditions: readonly Statement[];
  /** The branches or the body of a compound command. */
  readonly bodies: readonly (readonly Statement[])[];
  readonly isFunctionDefinition: boolean;
}

export function parseShell(script: string): readonly Statement[] {
  return new Parser(script, 0, 0).statementsUntil([]);
}

/** Returns the statements, each followed by those within its compound commands. */
export function allStatements(statements: readonly Statement[]): readonly Statement[] {
  return statements.flatMap((statement) => [
    statement,
    ...statement.commands.flatMap(({ conditions, bodies }) => allStatements([...conditions, ...bodies.flat()])),
  ]);
}

/** Deeper nesting is read as plain words, so that no input overflows the stack. */
const depthMax = 100;
const blanks = /(?:[ \t\r]|\\\n)*(?:#.*)?/y;
const operator = /&&|\|\||;;|<<[<-]?|[<>]&|>[>|]|[\n;&|()<>]/y;
/** The empty token is the end of the script. */
const commandEnds = ['', '\n', ';', ';;', '&', '&&', '||', '|', ')'];

class Parser {
  readonly #script: string;
  #depth: number;
  /** The current token, and the offset after it. */
  #token = '';
  #offset: number;
  #line = 1;
  /** The here-documents whose bodies start on the next line. */
  readonly #hereDocuments: { readonly delimiter: string; readonly stripsTabs: boolean }[] = [];

  constructor(script: string, offset: number, depth: number) {
    this.#script = script;
    this.#offset = offset;
    this.#depth = depth;
    this.#advance();
  }

  /** Stops at one of the tokens `ends`, and does not consume it. */
  statementsUntil(ends: readonly string[]): readonly Statement[] {
    const statements: Statement[] = [];
    this.#depth++;
    while (!this.#isAt('', ...ends)) {
      if (this.#isAt(...commandEnds)) this.#advance();
      else statements.push(this.#statement());
    }
    this.#depth--;
    return statements;
  }

  #statement(): Statement {
    const line = this.#line;
    const isNegated = this.#isAt('!');
    const commands = [this.#command(null)];
    for (let token = this.#token; token === '&&' || token === '||' || token === '|'; token = this.#token) {
      this.#advance();
      this.#skip('\n');
      commands.push(this.#command(token));
    }
    return { commands, isBackground: this.#isAt('&'), isNegated, line };
  }

  #command(operator: ShellCommand['operator']): ShellCommand {
    this.#skip('!');
    const isFunctionDefinition = /^\w+$/.test(this.#token) && this.#match(/[ \t]*\([ \t]*\)/y) !== '';
    if (isFunctionDefinition) {
      this.#wordsUntil([')']);
      this.#skip(')', '\n');
    }

    const compound = this.#depth < depthMax ? this.#compound() : null;
    if (compound === null)
      return { operator, words: this.#wordsUntil(commandEnds), conditions: [], bodies: [], isFunctionDefinition };

    // Skip the closing token and the redirections. In `{ (a) }`, another closing token follows without a separator.
    this.#advance();
    this.#wordsUntil([...commandEnds, '}', 'then', 'elif', 'else', 'fi', 'do', 'done', 'esac']);
    return { operator, ...compound, isFunctionDefinition };
  }

  /** Stops at the closing token. Returns null if the current token does not start a compound command. */
  #compound(): Pick<ShellCommand, 'words' | 'conditions' | 'bodies'> | null {
    const words = [this.#token];
    switch (this.#token) {
      case '(':
        return { words, conditions: [], bodies: [this.#block(')')] };
      case '{':
        return { words, conditions: [], bodies: [this.#block('}')] };
      case 'for':
        return { words: this.#wordsUntil(['do']), conditions: [], bodies: [this.#block('done')] };
      case 'while':
      case 'until':
        return { words, conditions: this.#block('do'), bodies: [this.#block('done')] };
      case 'if':
        return { words, ...this.#ifBranches() };
      case 'case':
        return { words: this.#wordsUntil(['in']), conditions: [], bodies: this.#caseBranches() };
      default:
        return null;
    }
  }

  #ifBranches(): Pick<ShellCommand, 'conditions' | 'bodies'> {
    const conditions: Statement[] = [];
    const bodies: (readonly Statement[])[] = [];
    while (this.#isAt('if', 'elif', 'else')) {
      if (!this.#isAt('else')) conditions.push(...this.#block('then'));
      bodies.push(this.#block('elif', 'else', 'fi'));
    }
    return { conditions, bodies };
  }

  #caseBranches(): ShellCommand['bodies'] {
    const bodies: (readonly Statement[])[] = [];
    for (;;) {
      this.#wordsUntil([')', 'esac']);
      if (!this.#isAt(')')) return bodies;
      bodies.push(this.#block(';;', 'esac'));
    }
  }

  /** Consumes the opening token, and returns the statements after it. */
  #block(...ends: readonly string[]): readonly Statement[] {
    this.#advance();
    return this.statementsUntil(ends);
  }

  #wordsUntil(ends: readonly string[]): readonly string[] {
    const words: string[] = [];
    for (; !this.#isAt('', ...ends); this.#advance()) words.push(this.#token);
    return words;
  }

  #isAt(...tokens: readonly string[]): boolean {
    return tokens.includes(this.#token);
  }

  #skip(...tokens: readonly string[]): void {
    while (this.#isAt(...tokens)) this.#advance();
  }

  /** Reads the next token. Comments and the bodies of here-documents are not tokens. */
  #advance(): void {
    const previous = this.#token;
    const previousStart = this.#offset - previous.length;
    if (previous === '\n') this.#skipHereDocuments();
    this.#offset += this.#match(blanks).length;

    const start = this.#offset;
    this.#line += this.#script.slice(previousStart, start).split('\n').length - 1;
    this.#offset += this.#match(operator).length;
    if (this.#offset === start) while (this.#match(/[^ \t\r\n;&|()<>]/y) !== '') this.#skipWordPart(false);
    this.#token = this.#script.slice(start, this.#offset);

    if (previous === '<<' || previous === '<<-')
      this.#hereDocuments.push({ delimiter: this.#token.replace(/['"\\]/g, ''), stripsTabs: previous === '<<-' });
  }

  #skipHereDocuments(): void {
    for (const { delimiter, stripsTabs } of this.#hereDocuments.splice(0))
      while (this.#offset < this.#script.length) {
        const line = this.#match(/[^\n]*/y);
        this.#offset += line.length + 1;
        if ((stripsTabs ? line.replace(/^\t+/, '') : line) === delimiter) break;
      }
  }

  /** Skips one character, escape sequence, quoted string or substitution. */
  #skipWordPart(isQuoted: boolean): void {
    const opening = this.#match(/\$[({]|\\?./sy);
    this.#offset += opening.length;
    if (this.#depth >= depthMax) return;

    if (opening === "'" && !isQuoted) this.#offset += this.#match(/[^']*'?/y).length;
    else if (opening === '"' || opening === '`') this.#skipPast(opening, true);
    else if (opening === '${') this.#skipPast('}', isQuoted);
    else if (opening === '$(') {
      const substitution = new Parser(this.#script, this.#offset, this.#depth + 1);
      substitution.statementsUntil([')']);
      this.#offset = substitution.#offset;
    }
  }

  #skipPast(closing: string, isQuoted: boolean): void {
    this.#depth++;
    while (this.#offset < this.#script.length && this.#script[this.#offset] !== closing) this.#skipWordPart(isQuoted);
    this.#depth--;
    this.#offset++;
  }

  /** Returns what a sticky pattern matches at the offset, or an empty string. */
  #match(pattern: RegExp): string {
    pattern.lastIndex = this.#offset;
    return pattern.exec(this.#script)?.[0] ?? '';
  }
}
