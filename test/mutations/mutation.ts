/** A change in one place of the code that breaks a rule. */
export interface Change {
  /** The number of a guarantee in docs/internals/invariants.md, or the name of a part whose promise has no number. */
  readonly rule: string;
  /** The wrong behaviour, as a sentence. */
  readonly what: string;
  /** The text to replace, which the file has exactly once. */
  readonly find: string;
  readonly replacement: string;
}

export interface Mutation extends Change {
  /** The path from the root. */
  readonly file: string;
}

export const inFile = (file: string, changes: readonly Change[]): readonly Mutation[] =>
  changes.map((change) => ({ ...change, file }));
