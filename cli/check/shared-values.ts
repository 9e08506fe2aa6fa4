/** Finds the documents that share the values of a unique key, among those that a running server has. */
import { uniqueLimits } from '../../common/limits/unique-values.ts';
import { memberAt } from '../../definitions/required.ts';
import { namesOf, type UniqueKey } from '../../definitions/unique-keys.ts';
import type { ValueObject } from '../../replica/values/value.ts';
import { idOfValues, keyValuesBy } from '../../resolvers/constraints/key-values.ts';
import { shown } from '../client/notation.ts';

export class SharedValues {
  readonly #key: UniqueKey;
  /** By a hash of the values, the first document that has them. */
  readonly #firstIds = new Map<string, string>();
  /** The hashes of values that several documents have. */
  readonly #shared = new Set<string>();
  /** The ids of some documents, for some of these values. */
  readonly #examples = new Map<string, string[]>();
  /** The number of documents that have the values of another one. */
  documents = 0;

  constructor(key: UniqueKey) {
    this.#key = key;
  }

  add(document: ValueObject): void {
    const values = keyValuesBy(this.#key.fields, (path) => memberAt(document, path));
    if (values === undefined) return;
    const [hash, id] = [idOfValues(this.#key, values), String(document._id)];
    const first = this.#firstIds.get(hash);
    if (first === undefined) {
      this.#firstIds.set(hash, id);
      return;
    }
    const isNew = !this.#shared.has(hash);
    this.#shared.add(hash);
    this.documents += isNew ? 2 : 1;
    if (isNew && this.#examples.size < uniqueLimits.duplicatesNamed) this.#examples.set(hash, [first]);
    const ids = this.#examples.get(hash);
    if (ids !== undefined && ids.length < uniqueLimits.duplicatesNamed) ids.push(id);
  }

  /** The keypath, if the key has one field. */
  get field(): string | undefined {
    const [name, ...others] = namesOf(this.#key);
    return others.length === 0 ? name : undefined;
  }

  /** To be put after "documents". */
  get what(): string {
    const examples = [...this.#examples.values()].map((ids) => ids.map(shown).join(' = ')).join(', ');
    return `with the same ${namesOf(this.#key).join(' and ')} as another one, although that must be unique (${examples})`;
  }
}
