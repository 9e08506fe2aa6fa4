/**
 * The result of a queued mutation, and that of a query with `errorPolicy: 'all'`, may have null in a non-null field
 * whose value the device lacks. Apollo caches such a placeholder like any value, so other queries must be kept from it.
 */
import type { Result } from '../client/api/types.ts';
import { isContainer, partsOf, valueAt } from '../libraries/data.ts';
import { isNonNullHole } from '../libraries/results.ts';

const fieldAt = (parent: unknown, key: unknown) => `${valueAt(parent, ['__typename'])}.${key}`;

export class Placeholders {
  /** Such as `Topic.replies`. The app's documents bound their number. */
  readonly #fields = new Set<string>();

  /** Takes a result that Apollo is about to cache. */
  note(result: Result): void {
    for (const error of result.errors ?? []) {
      const { path = [] } = error;
      if (isNonNullHole(error, result)) this.#fields.add(fieldAt(valueAt(result.data, path.slice(0, -1)), path.at(-1)));
    }
  }

  areIn(data: unknown): boolean {
    if (this.#fields.size === 0) return false;
    const hasOne = (parent: Readonly<Record<string, unknown>>) =>
      Object.keys(parent).some((key) => parent[key] === null && this.#fields.has(fieldAt(parent, key)));
    return partsOf(data).some(({ value }) => isContainer(value) && hasOne(value));
  }
}
