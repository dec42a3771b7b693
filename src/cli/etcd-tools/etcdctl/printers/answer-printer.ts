/** What the files of this folder have in common: each prints answers of an etcd in one of etcdctl's output formats. */

import type { MethodPath, RequestOf, ResponseOf } from '../../../../etcd/proto/methods.ts';
import type { Release } from '../../../../etcd/releases.ts';

export interface Style {
  readonly release: Release;
  /** --hex */
  readonly isHex: boolean;
  /** --print-value-only */
  readonly isValueOnly: boolean;
}

/** The parts of a text, one after the other. Together they may be longer than a string can be. */
export type Pieces = Iterable<string | Uint8Array>;

/** Prints the answers of the methods that a format supports. The request is there for the names in it. */
export type AnswerPrinter = {
  readonly [Path in MethodPath]?: (
    response: Readonly<ResponseOf<Path>>,
    request: Readonly<RequestOf<Path>>,
    style: Style,
  ) => string | Pieces;
};
