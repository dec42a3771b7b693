/** Runs code that the program has written itself. Unlike `new Function`, this also works under --disallow-code-generation-from-strings. */
import { runInThisContext } from 'node:vm';

/** Returns the value of an expression, which sees the properties of `scope` as variables. `filename` appears in stacks and profiles. */
export function evaluate(expression: string, scope: Readonly<Record<string, unknown>>, filename: string): unknown {
  return runInThisContext(`(function (${Object.keys(scope)}) { return (${expression}); })`, { filename })(
    ...Object.values(scope),
  );
}
