/** Runs command lines of etcdctl and etcdutl in this process, which takes a fraction of what a process of their own would. */
import { textOfBytes } from '../../../src/base/text/byte-text.ts';
import type { CommandEnd, Host } from '../../../src/cli/etcd-tools/cobra/host.ts';
import { type Program, runProgram } from '../../../src/cli/etcd-tools/cobra/program.ts';
import { type Run, run } from './real-etcd.ts';

export interface ToolRun extends Run {
  /** Standard output as it was written. */
  readonly bytes: Buffer;
}

export interface ToolInput {
  readonly env?: Readonly<Record<string, string>>;
  readonly input?: string;
  /** Called when the command has written to standard error. */
  readonly onComplaint?: () => void;
  /** Aborts when the user asks the command to end. */
  readonly interruption?: AbortSignal;
}

export async function runTool(
  program: Program,
  words: readonly string[],
  { env = {}, input = '', onComplaint = () => undefined, interruption = new AbortController().signal }: ToolInput = {},
): Promise<ToolRun> {
  const host = new TestHost(words, env, input, onComplaint, interruption);
  const code = await runProgram(program, host);
  const bytes = Buffer.concat(host.printed);
  return { code, bytes, stdout: textOfBytes(bytes), stderr: host.complaints };
}

class TestHost implements Host {
  readonly words: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly printed: Buffer[] = [];
  complaints = '';
  #input: string;
  readonly #onComplaint: () => void;
  readonly #interruption: AbortSignal;

  constructor(
    words: readonly string[],
    env: Readonly<Record<string, string>>,
    input: string,
    onComplaint: () => void,
    interruption: AbortSignal,
  ) {
    this.#onComplaint = onComplaint;
    this.#interruption = interruption;
    this.words = words;
    this.env = env;
    this.#input = input;
  }

  print(text: string | Uint8Array): void {
    this.printed.push(Buffer.from(text));
  }

  report(text: string | Uint8Array): void {
    this.print(text);
  }

  complain(text: string): void {
    this.complaints += text;
    this.#onComplaint();
  }

  async readLine(): Promise<string> {
    const line = /^[^\n]*\n?/.exec(this.#input)?.[0] ?? '';
    this.#input = this.#input.slice(line.length);
    return line;
  }

  readOwnLine(): Promise<string> {
    return this.readLine();
  }

  readHidden(): Promise<string> {
    return this.readLine();
  }

  async readRest(): Promise<string> {
    const rest = this.#input;
    this.#input = '';
    return rest;
  }

  async run([program = '', ...args]: readonly string[], env: Readonly<Record<string, string>>): Promise<CommandEnd> {
    const { code, stdout, stderr } = await run(program, args, env);
    this.print(stdout);
    this.complain(stderr);
    return { type: 'exited', code };
  }

  runToEnd(command: readonly string[], env: Readonly<Record<string, string>>): Promise<CommandEnd> {
    return this.run(command, env);
  }

  progress(): void {}

  interruption(): AbortSignal {
    return this.#interruption;
  }

  ctrlC(): AbortSignal {
    return new AbortController().signal;
  }
}
