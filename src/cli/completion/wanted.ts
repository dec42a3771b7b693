/** What a shell may offer for the word that is being typed. */

/** What kind of words follow a command, or what kind of value a flag takes. */
export type Kind =
  | { readonly type: 'words'; readonly words: readonly string[] }
  /** One of these words, or the path of a file. */
  | { readonly type: 'wordsOrFiles'; readonly words: readonly string[] }
  /** Entries of the Procfile. */
  | { readonly type: 'entries' }
  /** The processes of the running supervisor, or entries of the Procfile if there is none. */
  | { readonly type: 'processes' }
  /** What a fault can hit. */
  | { readonly type: 'targets'; readonly more?: readonly string[] }
  /** The ids of active faults. */
  | { readonly type: 'faults' }
  /** A formation such as `web=2,work=1`. */
  | { readonly type: 'formation' }
  /** The same without `all`. */
  | { readonly type: 'counts' }
  | { readonly type: 'files' }
  | { readonly type: 'folders' }
  /** Something that cannot be guessed. */
  | { readonly type: 'anything' };

export const anything: Kind = { type: 'anything' };
export const files: Kind = { type: 'files' };
export const folders: Kind = { type: 'folders' };

export function oneOf(...words: readonly string[]): Kind {
  return { type: 'words', words };
}

export interface Candidate {
  readonly word: string;
  readonly summary: string;
}

export type Wanted =
  | { readonly type: 'candidates'; readonly candidates: readonly Candidate[] }
  /** A word of this kind, with `prefix` before it. Words in `used` are not offered again. */
  | { readonly type: 'kind'; readonly kind: Kind; readonly prefix: string; readonly used: readonly string[] };
