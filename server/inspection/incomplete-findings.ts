/** D12. Tells the operator of the documents that typed reads leave out. */
import { inspectionLimits } from '../../common/limits/inspection.ts';
import type { Logger } from '../../common/logger.ts';
import type { CollectionDefinition, Definitions } from '../../definitions/definitions.ts';
import { likelyFormerKeys, renameRemedy } from '../../definitions/likely-renames.ts';
import { completeFilter, type Gap, gapsIn } from '../../definitions/non-null.ts';
import { takesDefault } from '../../definitions/required.ts';
import { documentValue } from '../../replica/crdt/document.ts';
import { isRemnant } from '../../replica/crdt/unsettled.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Finding } from '../../resolvers/inspection.ts';
import { counted, fault } from './findings.ts';

export class IncompleteDocuments {
  readonly #replica: Replica;
  readonly #logger: Logger;
  readonly #collections: readonly CollectionDefinition[];
  readonly #unlogged: Set<CollectionDefinition>;

  constructor(replica: Replica, { collections }: Definitions, logger: Logger) {
    this.#replica = replica;
    this.#logger = logger;
    this.#collections = collections.filter(completeFilter);
    this.#unlogged = new Set(this.#collections);
  }

  findings(): readonly Finding[] {
    return this.#collections.flatMap((definition) => this.#problemOf(definition) ?? []).map(fault);
  }

  /** Call it each second. Replicas with older definitions, and edits of removed documents, can leave such documents. */
  warnOnce(): void {
    for (const definition of this.#unlogged) {
      const problem = this.#problemOf(definition);
      if (problem === undefined) continue;
      this.#unlogged.delete(definition);
      this.#logger.warn({ collection: definition.name }, problem);
    }
  }

  #problemOf(definition: CollectionDefinition): string | undefined {
    const complete = completeFilter(definition);
    if (complete === undefined || !this.#replica.status.ready) return undefined;
    using view = this.#replica.read();
    const index = view.index(definition.name, complete.index);
    if (index === undefined || index.length === 0) return undefined;
    const named = Math.min(index.length, inspectionLimits.incompleteIds);
    const documents = [...index.ids(0, named)].flatMap((id) => view.get(definition.name, id) ?? []);
    const ids = documents.map(({ id }) => JSON.stringify(id)).join(', ');
    const problem = `Typed reads leave out ${counted(index.length, 'document')} of ${definition.name} without a required value`;
    const renames = new Set(documents.flatMap((document) => renamesFor(definition, document)));
    // The documents are whole after a rename, so the advice to complete or remove them must not come first.
    const lead = renames.size === 0 ? `${problem}:` : `${[problem, ...renames].join('. ')}. Otherwise`;
    const remedies = new Set(documents.flatMap((document) => remediesFor(definition, document)));
    const others = index.length > named ? ' and the others' : '';
    return [`${lead} complete or remove ${ids}${others}`, ...remedies].join('. ');
  }
}

const renamesFor = (definition: CollectionDefinition, document: StoredDocument): readonly string[] =>
  gapsIn(definition, document).flatMap(({ name, path, isMisfit }) => {
    const remedy = renameRemedy(isMisfit ? [] : likelyFormerKeys(definition, documentValue(document.state), path));
    return remedy === undefined ? [] : `For ${name}, ${remedy}`;
  });

const remediesFor = (definition: CollectionDefinition, document: StoredDocument): readonly string[] =>
  isRemnant(document.state)
    ? [`${JSON.stringify(document.id)} is the remnant of a removed document`]
    : gapsIn(definition, document).map((gap) => `For ${gap.name}, ${remedyFor(gap)}`);

function remedyFor({ field, isMisfit }: Gap): string {
  if (isMisfit) return 'replace the values of another kind';
  return `${takesDefault(field) ? 'add a default' : 'write a value'}, or take away required`;
}
