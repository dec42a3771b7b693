/**
 * Runs code that may never end, such as a regular expression of the user's, in the only thread that there is. After a time limit the code
 * is interrupted wherever it is. A call costs 0.15 ms.
 */
import { type Context, createContext, Script } from 'node:vm';

const context: { run: () => void } = { run: () => {} };
/** Made at the first call, because that takes a millisecond. */
let vm: { readonly context: Context; readonly script: Script } | null = null;

/** Returns the result of `run`, or null if it was interrupted. So `run` itself must not return null. */
export function withTimeLimit<T>(limitMs: number, run: () => T): T | null {
  let result: T | null = null;
  context.run = () => {
    result = run();
  };
  vm ??= { context: createContext(context), script: new Script('run()') };
  try {
    vm.script.runInContext(vm.context, { timeout: limitMs });
    return result;
  } catch (error) {
    if (isTimeout(error)) return null;
    throw error;
  } finally {
    context.run = () => {};
  }
}

/** The error comes from another realm, so it is not an `Error` here. */
function isTimeout(error: unknown): boolean {
  return (
    typeof error === 'object' && error !== null && 'code' in error && error.code === 'ERR_SCRIPT_EXECUTION_TIMEOUT'
  );
}
