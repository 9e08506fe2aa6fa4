/**
 * Finds the documents that become visible or hidden without being written, such as the tasks of a project that becomes
 * private. The search runs once for all users whose rules have one form. It starts at the written documents and the
 * changed memberships, and follows the rule's references backwards.
 */
import { isUnsettled } from '../../replica/crdt/unsettled.ts';
import type { Filter } from '../../replica/query/filters/filter.ts';
import { mayDifferAt } from '../../replica/query/indexes/index-fields.ts';
import type { DocumentChange } from '../../replica/query/live/result-change.ts';
import { fewMatches } from '../../replica/query/plans/few-matches.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import { equalValues } from '../../replica/values/value.ts';
import { unsettled } from '../judgement.ts';
import { joinedIds, pathOfJoin } from '../rule-filter.ts';
import { candidatesOfAny, nobody } from './audience.ts';
import type { Audiences } from './audiences.ts';
import type { GrantTurns } from './grants.ts';
import { type JoinTerm, joinsIn, type Term } from './terms.ts';
import type { Crowd, Viewer } from './viewers.ts';

/** The way from an earlier version to the present one. */
export interface Transition {
  /** By collection and `_id`. */
  readonly changes: ReadonlyMap<string, ReadonlyMap<string, DocumentChange>>;
  readonly turns: GrantTurns<Viewer>;
  readonly before: Audiences;
  readonly after: Audiences;
}

/** A written document or a grant, because of which a join may turn for some ids. */
interface Cause {
  readonly term: JoinTerm;
  readonly ids: readonly string[];
  /** The viewers for whom it makes a difference. @param only the one viewer who counts */
  concerned(only: Viewer | undefined): readonly Viewer[];
}

export class TurnedDocuments {
  readonly #crowd: Crowd;
  readonly #transition: Transition;
  readonly #joins: readonly JoinTerm[];
  #causes: readonly Cause[];

  constructor(crowd: Crowd, transition: Transition) {
    const { visible, masks } = crowd.form;
    this.#crowd = crowd;
    this.#transition = transition;
    this.#joins = [visible, ...masks.map(({ term }) => term)].flatMap(joinsIn);
    this.#causes = this.#joins.flatMap((term) => this.#causesOf(term));
  }

  get isEmpty(): boolean {
    return this.#causes.length === 0;
  }

  /** Forgets the causes that concern nobody. @returns at least the viewers for whom a document has turned */
  narrow(only: Viewer | undefined): ReadonlySet<Viewer> {
    const all = new Set<Viewer>();
    this.#causes = this.#causes.filter((cause) => {
      const viewers = cause.concerned(only);
      for (const viewer of viewers) all.add(viewer);
      return viewers.length > 0;
    });
    return all;
  }

  /** Matches at least the turned documents; undefined if a join has more than `most` to read for that. */
  filter(most: number, joins = this.#joins): Extract<Filter, { readonly kind: 'and' | 'or' }> | undefined {
    const filters: Filter[] = [];
    for (const term of joins) {
      const values = this.#idsOf(term, most);
      if (values === undefined) return undefined;
      if (values.length === 0) continue;
      filters.push({ kind: 'in', path: pathOfJoin(term.join), values });
      // An index lists a document with two concurrent creators only under one creator's reference (R2).
      if (term.join.kind === 'is') filters.push(unsettled);
    }
    return { kind: 'or', filters };
  }

  /** Undefined if the matches take more than `most` documents to find. */
  matches(collection: string, filter: Filter | undefined, most: number): readonly StoredDocument[] | undefined {
    const { reader } = this.#transition.after;
    if (filter?.kind === 'or' && filter.filters.length === 0) return [];
    return fewMatches(reader, collection, filter, most);
  }

  #idsOf(term: JoinTerm, most: number): readonly string[] | undefined {
    const { join, behind } = term;
    const turned = this.filter(most, behind ? joinsIn(behind) : []);
    const dependents = turned && this.matches(join.collection, turned, most);
    if (dependents === undefined) return undefined;
    const written = this.#causes.flatMap((cause) => (cause.term === term ? cause.ids : []));
    return [...new Set([...written, ...dependents.flatMap((document) => joinedIds(join, document))])];
  }

  #causesOf(term: JoinTerm): readonly Cause[] {
    const { join, behind, place } = term;
    const { changes, turns } = this.#transition;
    if (behind === undefined)
      return [...turns].flatMap(([grant, ids]): readonly Cause[] => {
        const viewers = [...grant.holders].filter(
          ({ crowd, grants }) => crowd === this.#crowd && grants[place] === grant,
        );
        const concerned = (only: Viewer | undefined) => viewers.filter((viewer) => viewer === (only ?? viewer));
        return viewers.length === 0 ? [] : [{ term, ids: [...ids], concerned }];
      });
    const written = [...(changes.get(join.collection)?.values() ?? [])].filter((change) => this.#mayTurn(change));
    return [
      ...written.map((change) => this.#writtenCause(term, behind, change)),
      ...joinsIn(behind).flatMap((next) => this.#causesOf(next)),
    ];
  }

  #writtenCause(term: JoinTerm, behind: Term, change: DocumentChange): Cause {
    const crowd = this.#crowd;
    const idsOf = (document: StoredDocument | undefined) => (document ? joinedIds(term.join, document) : []);
    const [former, present] = [idsOf(change.before), idsOf(change.after)];
    const audienceOf = (side: 'before' | 'after') =>
      change[side] ? this.#transition[side].of(crowd, behind, change[side]) : nobody;
    const concerned = (only: Viewer | undefined) => {
      const [was, is, hasMoved] = [audienceOf('before'), audienceOf('after'), !equalValues(former, present)];
      return (only ? [only] : (candidatesOfAny([was, is]) ?? [...crowd.viewers.values()])).filter((viewer) =>
        hasMoved ? was.has(viewer) || is.has(viewer) : was.has(viewer) !== is.has(viewer),
      );
    };
    return { term, ids: [...former, ...present], concerned };
  }

  /** Most writes leave the fields that the rule reads as they are. */
  #mayTurn({ collection, before, after }: DocumentChange): boolean {
    if (before === undefined || after === undefined || isUnsettled(before.state) || isUnsettled(after.state))
      return true;
    const fields = this.#crowd.fields.get(collection);
    return fields?.some((field) => mayDifferAt([field])(before.state, after.state)) ?? true;
  }
}
