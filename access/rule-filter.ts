/**
 * The condition of a rule for one principal: a filter that may follow references.
 * A14. One document is judged by reading the documents that it refers to. Only a list needs a search behind the
 *      references, which yields to other work (L65).
 */
import { PayloadTooLargeError } from '../common/errors.ts';
import { limits } from '../common/limits.ts';
import type { Steps } from '../replica/environment/turns.ts';
import { fieldReader } from '../replica/query/filters/fields.ts';
import { certain, compileWith, type Filter, type IfMissing, negated } from '../replica/query/filters/filter.ts';
import type { DocumentReader } from '../replica/query/indexes/document-reader.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import type { Path } from '../replica/values/keypath.ts';
import type { ReadFrom } from './joined-live.ts';

export type RuleFilter =
  | { readonly kind: 'and' | 'or'; readonly filters: readonly RuleFilter[] }
  | { readonly kind: 'not'; readonly filter: RuleFilter }
  | { readonly kind: 'certain'; readonly filter: RuleFilter }
  /** The value at the path is the `_id` of a document of the collection that matches. */
  | { readonly kind: 'is'; readonly path: Path; readonly collection: string; readonly filter: RuleFilter }
  | Extract<Filter, { readonly path: Path }>;

/** Reads the documents behind references, whatever their own rules say. */
export type Referred = Pick<DocumentReader, 'get'>;

export type RulePredicate = (document: StoredDocument, referred: Referred) => boolean;

export function compileRule(rule: RuleFilter, ifMissing?: IfMissing): RulePredicate {
  switch (rule.kind) {
    case 'and': {
      const members = rule.filters.map((member) => compileRule(member, ifMissing));
      return (document, referred) => members.every((holds) => holds(document, referred));
    }
    case 'or': {
      const members = rule.filters.map((member) => compileRule(member, ifMissing));
      return (document, referred) => members.some((holds) => holds(document, referred));
    }
    case 'not': {
      const holds = compileRule(rule.filter, negated(ifMissing));
      return (document, referred) => !holds(document, referred);
    }
    case 'certain':
      return certain<[Referred]>((ifMissing) => compileRule(rule.filter, ifMissing));
    case 'is': {
      const read = fieldReader(rule.path);
      const holds = compileRule(rule.filter);
      return (document, referred) => {
        const id = read(document);
        if (id === undefined) return ifMissing === true;
        const other = typeof id === 'string' ? referred.get(rule.collection, id) : undefined;
        return other !== undefined && holds(other, referred);
      };
    }
    default:
      return compileWith(rule, ifMissing);
  }
}

/** Whether a rule follows no reference. */
export function isPlain(rule: RuleFilter): rule is Filter {
  if (rule.kind === 'not' || rule.kind === 'certain') return isPlain(rule.filter);
  return 'filters' in rule ? rule.filters.every(isPlain) : rule.kind !== 'is';
}

/**
 * The filter that finds the documents for which a rule holds: it has a list of ids for each reference.
 * @param findIds returns the `_id`s of the matching documents; all calls must read one version
 */
export function* filterOfRule(
  rule: RuleFilter,
  findIds: (source: ReadFrom) => Steps<readonly string[]>,
): Steps<Filter> {
  switch (rule.kind) {
    case 'and':
    case 'or': {
      const filters: Filter[] = [];
      for (const member of rule.filters) filters.push(yield* filterOfRule(member, findIds));
      return { kind: rule.kind, filters };
    }
    case 'not':
    case 'certain':
      return { kind: rule.kind, filter: yield* filterOfRule(rule.filter, findIds) };
    case 'is': {
      const filter = yield* filterOfRule(rule.filter, findIds);
      return { kind: 'in', path: rule.path, values: yield* findIds({ collection: rule.collection, filter }) };
    }
    default:
      return rule;
  }
}

/** The error for a search behind a reference that finds more than `limits.liveDocuments` documents. */
export const tooManyBehind = (collection: string): PayloadTooLargeError =>
  new PayloadTooLargeError(
    `what an access rule finds in ${collection}`,
    undefined,
    limits.liveDocuments,
    'ask the operator for a rule that reads a field of the listed documents themselves',
    'documents',
  );
