/**
 * The vacated fields: those out of which `migrate` has moved a value, in any document. A document's own entries do not
 * always reveal a move. A replica without the function learns these fields from its log.
 */
import { migrationLimits } from '../../../common/limits/migrations.ts';
import { type Delta, type DocumentOperations, keyOf } from '../../crdt/delta.ts';
import { fieldsVacatedBy } from '../../migration/moving-writes.ts';
import { hashedId } from '../../names/event-id.ts';

/** A key may be a user's text, which an erasure must not leave here. */
const hashOf = (collection: string, key: string): string => hashedId(keyOf({ collection, id: key }));

export class VacatedFields {
  /** The oldest come first. */
  readonly #hashes: Set<string>;

  constructor(hashes: readonly string[] = []) {
    this.#hashes = new Set(hashes);
  }

  get isEmpty(): boolean {
    return this.#hashes.size === 0;
  }

  has(collection: string, key: string): boolean {
    return !this.isEmpty && this.#hashes.has(hashOf(collection, key));
  }

  /** @returns whether the write has vacated a further field */
  learnFrom({ earlier }: Delta, touched: DocumentOperations): boolean {
    let hasLearned = false;
    for (const key of fieldsVacatedBy(touched, earlier?.client !== undefined)) {
      const hash = hashOf(touched.collection, key);
      if (this.#hashes.has(hash)) continue;
      const [oldest = ''] = this.#hashes;
      if (this.#hashes.size === migrationLimits.vacatedFields) this.#hashes.delete(oldest);
      this.#hashes.add(hash);
      hasLearned = true;
    }
    return hasLearned;
  }

  toJSON(): readonly string[] {
    return [...this.#hashes];
  }
}
