/** D14. Turns states into the documents that readers, rules and indexes get. */
import { documentExists } from '../crdt/document.ts';
import type { DocumentState } from '../crdt/document-node.ts';
import { cachedWithImplied, type ImpliedField } from '../crdt/implied.ts';
import type { StoredDocument } from './stored-document.ts';

type Keys = readonly string[];

/** What to decode and to add for a partial document, which has only the fields that a query reads. */
export interface Part {
  /** The top-level keys to decode. */
  readonly keys: Keys;
  readonly implied: readonly ImpliedField[];
}

export class ImpliedValues {
  readonly #fieldsByCollection: ReadonlyMap<string, readonly ImpliedField[]>;

  constructor(fieldsByCollection: ReadonlyMap<string, readonly ImpliedField[]>) {
    this.#fieldsByCollection = fieldsByCollection;
  }

  fieldsOf(collection: string): readonly ImpliedField[] {
    return this.#fieldsByCollection.get(collection) ?? [];
  }

  /** Undefined if the state shows no document. */
  document(collection: string, id: string, stored: DocumentState | undefined): StoredDocument | undefined {
    if (!documentExists(stored)) return undefined;
    const fields = this.#fieldsByCollection.get(collection);
    return { collection, id, state: fields ? cachedWithImplied(stored, fields) : stored };
  }

  /** @param keys those that a selection reads */
  partFor(collection: string, keys: Keys): Part {
    const implied = impliedAt(this.fieldsOf(collection), keys);
    const names = implied.flatMap(({ key, aliases }) => [key, ...aliases]);
    return { keys: [...new Set([...keys, ...names])], implied };
  }
}

/** The fields on which the values at some top-level keys depend. */
export const impliedAt = (fields: readonly ImpliedField[], keys: readonly (string | undefined)[]) =>
  fields.filter(({ key, aliases }) => [key, ...aliases].some((name) => keys.includes(name)));

export const nothingImplied = /* @__PURE__ */ new ImpliedValues(new Map());
