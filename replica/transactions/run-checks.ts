/** C60. Collects the checks of one run, by collection. */
import type { CheckedQuery, Checks } from '../checks.ts';
import { documentExists } from '../crdt/document.ts';
import { storedState } from '../crdt/implied.ts';
import { nodeAt, sameNode } from '../crdt/node.ts';
import type { DocumentDraft } from '../crdt/writes.ts';
import type { DocumentReader } from '../query/indexes/document-reader.ts';
import type { StoredDocument } from '../query/stored-document.ts';

/** What a run has read in one collection. */
export interface CollectionReads {
  readonly ids: Set<string>;
  /** The fields that were read in any of its documents. One list for all keeps the conditions small. */
  readonly keys: Set<string>;
  readonly queries: CheckedQuery[];
}

interface CheckedRun {
  readonly reader: DocumentReader;
  draftOf(collection: string, id: string): DocumentDraft | undefined;
  /** Lets the run see the undecided writes to a document, if it may. */
  buildOn(collection: string, id: string): void;
}

export const noReads = (): CollectionReads => ({ ids: new Set(), keys: new Set(), queries: [] });

export class RunChecks implements Checks {
  readonly byCollection = new Map<string, CollectionReads>();
  readonly #run: CheckedRun;
  isChecked: boolean;

  /** @param wasChecked whether an earlier run of the transaction has made a check */
  constructor(run: CheckedRun, wasChecked: boolean) {
    this.#run = run;
    this.isChecked = wasChecked;
  }

  get hasReads(): boolean {
    return this.isChecked || this.byCollection.size > 0;
  }

  get reader(): DocumentReader {
    return this.#run.reader;
  }

  readDocument(collection: string, id: string): void {
    this.isChecked = true;
    this.#readsOf(collection).ids.add(id);
    this.#run.buildOn(collection, id);
  }

  readField(document: StoredDocument, key: string): void {
    if (this.validateField(document, key)) this.isChecked = true;
  }

  /** @returns false if the value is the run's own */
  validateField(document: StoredDocument, key: string): boolean {
    const draft = this.#run.draftOf(document.collection, document.id);
    if (draft && hasSet(draft, document, key)) return false;
    this.#readsOf(document.collection).keys.add(key);
    return true;
  }

  readQuery(query: CheckedQuery): void {
    this.isChecked = true;
    this.#readsOf(query.collection).queries.push(query);
  }

  #readsOf(collection: string): CollectionReads {
    return this.byCollection.getOrInsertComputed(collection, noReads);
  }
}

/** Whether a version of a document has the run's own value in a field. An increment builds on what others wrote. */
function hasSet({ operations, former }: DocumentDraft, { state }: StoredDocument, key: string): boolean {
  const ofField = operations.filter(({ path }) => path[0] === key);
  if (!ofField.some(({ path }) => path.length === 1) || ofField.some(({ kind }) => kind === 'increment')) return false;
  return !documentExists(former) || !sameNode(nodeAt(storedState(state).root, [key]), nodeAt(former.root, [key]));
}
