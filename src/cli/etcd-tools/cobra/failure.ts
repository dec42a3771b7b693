/** The exit codes of etcdctl and etcdutl, and the error that ends a command with one of them. */

/** The exit codes of etcd's tools (pkg/cobrautl/error.go). */
export const exitCode = {
  ok: 0,
  failed: 1,
  /** There is no connection, or logging in failed. */
  badConnection: 2,
  /** What was read from standard input is wrong. */
  badInput: 3,
  /** A flag has a value that does not exist. */
  badFeature: 4,
  interrupted: 5,
  badArguments: 128,
} as const;

/** Ends a command. The message is for the user. */
export class Failure extends Error {
  override readonly name = 'Failure';
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}

export function badArguments(message: string): Failure {
  return new Failure(exitCode.badArguments, message);
}

/** Throws a Failure with this message unless there is exactly one argument. */
export function onlyArgument(args: readonly string[], message: string): string {
  const [argument] = args;
  if (argument === undefined || args.length !== 1) throw badArguments(message);
  return argument;
}
