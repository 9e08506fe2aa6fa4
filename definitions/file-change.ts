/** How `tideline dev` changes the definitions file for a collection that the console proposes. */
export interface FileChange {
  /** The name of the definitions file. */
  readonly file: string;
  /** The new and the changed lines, numbered as in the saved file. */
  readonly lines: readonly { readonly number: number; readonly text: string }[];
  /** True if nothing was written. */
  readonly isPreview: boolean;
}
