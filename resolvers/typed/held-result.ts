/**
 * A result that a tool has given to code which does not run again, such as a resolver that charges a card around its
 * `transaction`. The commit may repeat the tool's work on a newer state. The mutation counts only if that code would
 * have seen no difference, and its response then shows the newer documents.
 */
import { TransactionConflictError } from '../../common/errors.ts';
import { type FieldObserver, ResolverDocument } from './resolver-documents.ts';
import { type Outline, outlineOf } from './result-outline.ts';

export class HeldResult {
  readonly value: unknown;
  readonly #outline: Outline;
  /** By the place of a document in the outline: the fields that the code has read. */
  readonly #readKeys = new Map<number, Set<string>>();

  /** @param onFieldRead learns of each field that the code reads in a document of the value */
  constructor(value: unknown, onFieldRead: FieldObserver | undefined) {
    this.value = value;
    this.#outline = outlineOf(value);
    for (const [place, document] of this.#outline.documents.entries())
      ResolverDocument.observe(document, (typed, key) => {
        this.#readKeys.getOrInsertComputed(place, () => new Set()).add(key);
        onFieldRead?.(typed, key);
      });
  }

  /** The code has ended. What reads the documents from now on only makes the response. */
  release(): void {
    for (const document of this.#outline.documents) ResolverDocument.observe(document, undefined);
  }

  /**
   * @param later the result of a later run @param onFieldRead gets the fields that the code would have read in it
   * @param isReturned whether the code has returned the value itself, so that the later one can take its place
   * @returns what differs; undefined if the code would have seen the same
   */
  differenceFrom(later: unknown, onFieldRead: FieldObserver | undefined, isReturned: boolean): string | undefined {
    const outline = outlineOf(later);
    if (!this.#isAlike(later, outline)) return isReturned && this.#readKeys.size === 0 ? undefined : 'its result';
    for (const [place, keys] of this.#readKeys) {
      const [first, other] = [this.#outline.documents[place], outline.documents[place]];
      if (first === undefined || other === undefined) return 'its result';
      const typed = ResolverDocument.typed(other);
      for (const key of keys) {
        onFieldRead?.(typed, key);
        if (!ResolverDocument.showSame(first, other, key)) return `${key} of a document of ${typed.definition.name}`;
      }
    }
    return undefined;
  }

  /**
   * Lets each document of the value show its counterpart in a later result, wherever the code has put it.
   * @returns false if the two differ in more than their documents
   */
  renew(later: unknown): boolean {
    const outline = outlineOf(later);
    if (!this.#isAlike(later, outline)) return false;
    for (const [place, document] of this.#outline.documents.entries())
      ResolverDocument.renew(document, outline.documents[place] ?? document);
    return true;
  }

  #isAlike(later: unknown, { json }: Outline): boolean {
    return json === undefined ? Object.is(this.value, later) : json === this.#outline.json;
  }
}

export const changedMeanwhile = (tool: string, difference: string, remedy: string): TransactionConflictError =>
  new TransactionConflictError(
    `the resolver has used ${tool}, and ${difference} has changed before the commit. Nothing was written: send it again. To avoid this, ${remedy}`,
  );
