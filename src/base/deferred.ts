/** A promise with the function that resolves it. Node 20 has no `Promise.withResolvers`. */
export interface Deferred {
  readonly promise: Promise<undefined>;
  readonly resolve: () => void;
}

export function deferred(): Deferred {
  let resolve = () => {};
  const promise = new Promise<undefined>((done) => {
    resolve = () => done(undefined);
  });
  return { promise, resolve };
}
