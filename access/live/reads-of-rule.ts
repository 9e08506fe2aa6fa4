/** Finds what a verdict on one document depends on, for a rule that no live query follows. */
import { idPath } from '../../replica/query/filters/fields.ts';
import type { DocumentReader } from '../../replica/query/indexes/document-reader.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { Join, ReadFrom, RuleFilter } from '../rule-filter.ts';
import { mayReferTo, Verdicts } from '../verdicts.ts';

class TracedVerdicts extends Verdicts {
  readonly reads: ReadFrom[] = [];

  override holds(join: Join, id: string): boolean {
    this.reads.push({
      collection: join.collection,
      filter: join.kind === 'some' ? mayReferTo(join, id) : { kind: 'eq', path: idPath, value: id },
    });
    return super.holds(join, id);
  }
}

export function readsOfRule(rule: RuleFilter, document: StoredDocument, reader: DocumentReader): readonly ReadFrom[] {
  const verdicts = new TracedVerdicts(reader);
  verdicts.allows(rule, document);
  return verdicts.reads;
}
