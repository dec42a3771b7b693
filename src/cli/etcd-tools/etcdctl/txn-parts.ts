/** Empty parts of transactions. Code that uses one sets exactly one of its properties. */

/** What to compare with. */
export const noOperand = { version: null, createRevision: null, modRevision: null, value: null, lease: null };

/** What to do. */
export const noRequest = { requestRange: null, requestPut: null, requestDeleteRange: null, requestTxn: null };
