/**
 * Decides when two users can share a read. A read depends on its user only through a few questions, each of the form
 * "may the user see this document?". Users with the same answers get the same result.
 */

import { idPath } from '../../replica/query/filters/fields.ts';
import type { Filter } from '../../replica/query/filters/filter.ts';
import { fewMatches } from '../../replica/query/plans/few-matches.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import { unsettled } from '../judgement.ts';
import { namedIds } from '../narrowed-rule.ts';
import { pathOfJoin } from '../rule-filter.ts';
import { both } from '../sight.ts';
import type { Audience } from './audience.ts';
import type { Audiences } from './audiences.ts';
import type { Term } from './terms.ts';
import type { Crowd } from './viewers.ts';

/** So many documents or ids may each be a question. */
const mostQuestions = 64;

/**
 * The audiences that decide whether some terms hold for the matches of a filter; undefined if there are too many.
 * @param filter over whole documents
 */
export function questionsOf(
  audiences: Audiences,
  crowd: Crowd,
  terms: readonly Term[],
  filter: Filter | undefined,
): readonly Audience[] | undefined {
  const { reader } = audiences;
  const { collection } = crowd.form;
  const about = (documents: readonly StoredDocument[]) =>
    documents.flatMap((document) => terms.map((term) => audiences.of(crowd, term, document)));
  const ids = namedIds(filter, idPath);
  if (ids !== undefined && ids.length <= mostQuestions)
    return about(ids.flatMap((id) => reader.get(collection, id) ?? []));

  const aboutNamed = (term: Term): readonly (Audience | undefined)[] => {
    if ('terms' in term) return term.terms.flatMap(aboutNamed);
    if ('term' in term) return aboutNamed(term.term);
    if (term.kind === 'claim') return [undefined];
    if (term.kind === 'common' || !term.isPersonal) return [];
    const named = namedIds(filter, pathOfJoin(term.join));
    return named && named.length <= mostQuestions ? named.map((id) => audiences.ofJoin(crowd, term, id)) : [undefined];
  };
  const named = terms.flatMap(aboutNamed);
  const isNamed = named.every((audience) => audience !== undefined);
  if (isNamed && audiences.isAllSettled(collection)) return named;
  // The rule also tests the reference that a concurrent creator wrote, which may lead to another document (R2).
  const rest = isNamed ? both(unsettled, filter) : filter;
  const matches = fewMatches(reader, collection, rest, mostQuestions);
  return matches && [...(isNamed ? named : []), ...about(matches)];
}
