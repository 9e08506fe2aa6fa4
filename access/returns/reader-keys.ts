/**
 * The keys of a document under a rule. A viewer for whom the rule holds has one of them: an id of a grant, or a value
 * of a claim. Unlike an audience, keys need no viewer, so they also serve those who come later.
 */
import { isUnsettled } from '../../replica/crdt/unsettled.ts';
import { fieldReader } from '../../replica/query/filters/fields.ts';
import type { DocumentReader } from '../../replica/query/indexes/document-reader.ts';
import { isMembersPath } from '../../replica/query/members.ts';
import { costOfMatching, matching } from '../../replica/query/plans/matching.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { Path } from '../../replica/values/keypath.ts';
import type { JoinTerm, Term } from '../audiences/terms.ts';
import { namesClaim } from '../judgement.ts';
import { type RuleFilter, referredIds } from '../rule-filter.ts';
import { mayReferTo } from '../verdicts.ts';

export type Keys = readonly string[];

/** Each viewer has this key. */
export const anybody = '';

/** With more documents behind `some`, a document may concern anybody. */
const mostReferring = 64;

/** A document that meets a claim has the value of one of these at its path. */
export type Cover = readonly { readonly path: Path; readonly value: string }[];

/** Undefined unless the claim asks for strings by name. */
export function coverOf(claim: RuleFilter): Cover | undefined {
  switch (claim.kind) {
    case 'certain':
      return coverOf(claim.filter);
    case 'and': {
      const covers = claim.filters.filter(namesClaim).map(coverOf);
      return covers.find((cover) => cover !== undefined);
    }
    case 'or': {
      const covers = claim.filters.map(coverOf);
      return covers.every((cover) => cover !== undefined) ? covers.flat() : undefined;
    }
    case 'in':
      return coverAt(claim.path, claim.values);
    case 'eq':
      return coverAt(claim.path, [claim.value]);
    case 'contains':
      // Elsewhere it also finds a part of a string.
      return isMembersPath(claim.path) ? coverAt(claim.path, [claim.value]) : undefined;
    default:
      return undefined;
  }
}

const coverAt = (path: Path, values: readonly unknown[]): Cover | undefined =>
  values.every((value) => typeof value === 'string') ? values.map((value) => ({ path, value })) : undefined;

export const claimKey = (place: number, value: string): string => `${place}=${value}`;
export const grantKey = (place: number, id: string): string => `${place}>${id}`;

export class ReaderKeys {
  readonly #reader: DocumentReader;
  readonly #paths: readonly (readonly Path[] | undefined)[];
  /** By id: the keys that a join had through former versions of the documents behind it. */
  readonly #former = new Map<JoinTerm, Map<string, Keys>>();

  /** @param paths by place, those of the claim's cover */
  constructor(reader: DocumentReader, paths: readonly (readonly Path[] | undefined)[]) {
    this.#reader = reader;
    this.#paths = paths;
  }

  /** The keys that a term has in this version, with any present or remembered version of the documents behind it. */
  of(term: Term, document: StoredDocument): Keys {
    // An unsettled document must be tested for each user separately, so it concerns everybody (R1, R2).
    if (isUnsettled(document.state)) return [anybody];
    switch (term.kind) {
      case 'and': {
        const all = term.terms.map((member) => this.of(member, document));
        return all.find((keys) => !keys.includes(anybody)) ?? [anybody];
      }
      case 'or':
        return term.terms.flatMap((member) => this.of(member, document));
      case 'not':
        return [anybody];
      case 'certain':
        return this.of(term.term, document);
      case 'common':
        return term.holds(document) ? [anybody] : [];
      case 'claim':
        return this.#ofClaim(term.place, document);
      case 'join': {
        const id = term.join.kind === 'is' ? fieldReader(term.join.path)(document) : document.id;
        return typeof id === 'string' ? this.#ofJoin(term, id) : [];
      }
    }
  }

  /** The keys of the viewers for whom a document counts behind a join. */
  behind({ behind, place }: JoinTerm, document: StoredDocument): Keys {
    if (behind !== undefined) return this.of(behind, document);
    return isUnsettled(document.state) ? [anybody] : this.#ofClaim(place, document);
  }

  /** Call it for each version behind a join that the reader no longer shows. */
  remember(term: JoinTerm, former: StoredDocument): void {
    const { join, behind, isPersonal } = term;
    if (behind === undefined || !isPersonal) return;
    const byId = this.#former.get(term) ?? new Map<string, Keys>();
    const keys = this.of(behind, former);
    this.#former.set(term, byId);
    for (const id of join.kind === 'is' ? [former.id] : referredIds(former, join.reference))
      byId.set(id, [...new Set([...(byId.get(id) ?? []), ...keys])]);
  }

  #ofClaim(place: number, document: StoredDocument): Keys {
    const paths = this.#paths[place];
    if (paths === undefined) return [anybody];
    return paths.flatMap((path) => referredIds(document, path)).map((value) => claimKey(place, value));
  }

  #ofJoin(term: JoinTerm, id: string): Keys {
    const { behind, isPersonal, place } = term;
    if (!isPersonal) return [anybody];
    if (behind === undefined) return [grantKey(place, id)];
    const present = this.#documentsBehind(term, id)?.flatMap((document) => this.of(behind, document));
    return [...(present ?? [anybody]), ...(this.#former.get(term)?.get(id) ?? [])];
  }

  /** Undefined if they are too many. */
  #documentsBehind({ join }: JoinTerm, id: string): readonly StoredDocument[] | undefined {
    if (join.kind === 'is') {
      const target = this.#reader.get(join.collection, id);
      return target === undefined ? [] : [target];
    }
    const filter = mayReferTo(join, id);
    if (costOfMatching(this.#reader, join.collection, filter).documents > mostReferring) return undefined;
    return [...matching(this.#reader, join.collection, filter)].flat();
  }
}
