/** What calls have changed on their servers, as the relay reads it from requests and responses. Pure. */

/** A hash under a random key that only the relay's memory has. Equal within one run of the relay. Never store it. */
export type Digest = string;

/** One change that a server has confirmed. A statement that changes nothing is not a write. It contains no value. */
export interface Write {
  readonly store: 'sql' | 'etcd' | 'redis' | 'mail' | 'http';
  /** A table, a key pattern such as `/orders/:id`, `mail`, or a request such as `POST /charge`. */
  readonly target: string;
  /**
   * - `insert` adds rows, list items or set members, or creates a key on the condition that it is absent.
   * - `put` creates or overwrites: an upsert, a put, `SET`, `PUT`.
   * - `send` cannot be undone: a mail, `POST`, `PATCH`, `PUBLISH`.
   * - `opaque` stands for whatever an unreadable call may have changed, such as a stored function. No reader reports it.
   */
  readonly verb: 'insert' | 'update' | 'put' | 'delete' | 'send' | 'opaque';
  /** Rows, keys, items or requests. At least 1. */
  readonly count: number;
  /** Identifies what is written: the key, the URL, the recipients, or the `where` clause with its values. */
  readonly key?: Digest;
  /** Identifies what is stored or sent. In SQL, timestamps are left out. */
  readonly value?: Digest;
  /** Each stored value that is not relative, by its column, and whether it looks like a time. Present only while races are tested. */
  readonly columnValues?: readonly (readonly [column: string, value: Digest, isTime?: true])[];
  /** The value or the row depends on stored data, as with `x = x - 1`, `INCR` or `limit 1`, so a repetition changes more. */
  readonly isRelative?: true;
  /** An upsert in MySQL has inserted a row. Equal if the server has reported the same insert id. */
  readonly insertedRow?: Digest;
  /**
   * What the wire does not show:
   * - `insertion`: whether the upsert or update has found an equal row, or has inserted a row or stored another value.
   * - `concatenation`: whether `||` appends, as to a text, or merges, as into a JSON object.
   * - `operation`: whether the operation that a header of the request names is a read.
   */
  readonly ambiguity?: 'insertion' | 'concatenation' | 'operation';
  /** The columns that an SQL `update` or upsert assigns, sorted. */
  readonly columns?: readonly string[];
  /** It sets nothing but timestamps or an expiry, like an update of "last seen". */
  readonly isTouch?: true;
  /** The key has a TTL or a lease, like a cache entry, a session or a lock. */
  readonly expires?: true;
  /** The values of `CLUSTERCTL_ACTION_ID` that occur in its key or its values. */
  readonly actionIds?: readonly number[];
}

/** Something that may have changed data in a way that the relay cannot read. */
export interface Unchecked {
  /** `outcome`: the server has received a write or a commit, but its response is missing or says nothing certain. */
  readonly reason: 'tls' | 'procedure' | 'statement' | 'protocol' | 'sqlite' | 'outcome';
  /** Such as `TLS` or `the procedure place_order`. */
  readonly what: string;
  readonly remedy?: string;
  /** The server is a database, and no call of the connection can be read. */
  readonly isDatabase?: true;
  /** Identifies the first key of a script. */
  readonly key?: Digest;
  /** The table that a `with` clause changes. */
  readonly table?: string;
  /** Identifies the statement or script, with those of its values that are a plain word, such as `done`. */
  readonly statement?: Digest;
  /** The size of all its values. */
  readonly valueBytes?: number;
}

/** The fields that a traced call has while the relay records writes. */
export interface CallWrites {
  /** What the call's own statements have changed, even if that was rolled back later. */
  readonly executed?: readonly Write[];
  /** What has taken effect with this call, even if its response was lost. A `commit` has all writes of its transaction. */
  readonly committed?: readonly Write[];
  /** Equal for the calls of one explicit transaction, from `begin` or `MULTI` to its end. Unique in the relay. */
  readonly transaction?: number;
  /** The call has ended its transaction without a commit, or the comparison of its etcd transaction has failed. */
  readonly isRolledBack?: true;
  /** The call has committed a transaction that contains something `unchecked`. */
  readonly commitsUnchecked?: true;
  readonly unchecked?: readonly Unchecked[];
  /** The server offers TLS, and the relay has declined it for this connection. */
  readonly isTlsDeclined?: true;
}
