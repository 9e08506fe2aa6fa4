/**
 * The subscribers of a collection, grouped by their read rules. A viewer stands for all principals to whom the rule
 * says exactly the same. A crowd is all viewers whose rules differ only in claims and memberships.
 */

import { invariant } from '../../common/invariant.ts';
import { idPath } from '../../replica/query/filters/fields.ts';
import { compileFilter, type Predicate } from '../../replica/query/filters/filter.ts';
import type { Hidden } from '../../replica/query/hidden-fields.ts';
import { QueryIndex } from '../../replica/query/live/query-index.ts';
import type { Watched } from '../../replica/query/live/result-change.ts';
import type { FieldsRead } from '../../replica/query/past/timeline.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { Path } from '../../replica/values/keypath.ts';
import { sortStrings } from '../../replica/values/value.ts';
import { everything } from '../judgement.ts';
import type { Rights } from '../rights.ts';
import { conditionsOf, isPlain, plainFilter, type RuleFilter, type SightRules } from '../rule-filter.ts';
import { fieldsReadBy } from '../rule-timeline.ts';
import { sightRules } from '../sight.ts';
import { shortHash, textOf } from '../text.ts';
import type { Grant, Grants } from './grants.ts';
import { isGrant, type Term, termOf } from './terms.ts';

/** What the rules of a collection have in common for many principals. */
export interface SightForm {
  readonly collection: string;
  readonly visible: Term;
  readonly masks: readonly { readonly paths: readonly Hidden[]; readonly term: Term }[];
  readonly hidden: readonly Path[];
  readonly fields: readonly (readonly [collection: string, fields: readonly string[]])[];
}

/** @param parts receives the principal's parts */
export function formOf(rights: Rights, collection: string, parts: RuleFilter[]): SightForm {
  const rules = sightRules(rights, collection);
  return {
    collection,
    visible: termOf(rules.visible ?? everything, parts),
    masks: rules.masks.map(({ paths, filter }) => ({ paths, term: termOf(filter, parts) })),
    hidden: rights.hidden(collection),
    fields: [...fieldsReadBy(collection, conditionsOf(rules))],
  };
}

/** One version of a document, as all viewers of a crowd see it. */
export interface Showing {
  /** Viewers who see the same get the same object; undefined if the document is hidden. */
  to(viewer: Viewer): StoredDocument | undefined;
  /** At least the viewers who see the document; undefined stands for all. */
  candidates(): readonly Viewer[] | undefined;
}

/** A document that was written, or whose audience may have changed. */
export interface SeenChange {
  readonly id: string;
  /** Undefined if the document did not exist, or fails the test. */
  showing(side: 'before' | 'after', test: Predicate): Showing | undefined;
  /** The reason that this viewer is given when the document leaves their result. */
  reasonFor(viewer: Viewer): 'REMOVED' | 'EVICTED' | 'LEFT_RESULT' | 'ACCESS_LOST';
}

/** A filter over whole documents that some viewers follow. */
export interface Interest extends Watched {
  take(change: SeenChange): void;
  /** Too many documents may have changed for these viewers to judge each. */
  loseTrack(isConcerned: (viewer: Viewer) => boolean): void;
}

/** A subscription, or a part of one. */
export interface Follower {
  interestsIn(crowd: Crowd): Iterable<Interest>;
  /** Called once all live queries have reached a version that concerns the follower. Must not throw. */
  notify(): void;
  /** The follower cannot be served any more. */
  fail(error: Error): void;
}

/** The viewers whose rules have one form. */
export class Crowd {
  readonly name: string;
  readonly form: SightForm;
  readonly fields: FieldsRead;
  /** By the hashes of their parts. */
  readonly viewers = new Map<string, Viewer>();
  readonly interests = new QueryIndex<Interest>();
  /** Each place of a claim stands for a collection. */
  readonly claims = new QueryIndex<Viewer>();

  constructor(name: string, form: SightForm) {
    this.name = name;
    this.form = form;
    this.fields = new Map(form.fields);
  }

  /** At least the viewers whose claim at a place holds for the document. */
  claimants(place: number, after: StoredDocument): readonly Viewer[] {
    const change = { collection: String(place), id: after.id, before: undefined, after, evicted: false };
    return [...this.claims.concerned([change]).keys()];
  }
}

/** The principals who have equal rules in one collection. */
export class Viewer {
  readonly crowd: Crowd;
  readonly name: string;
  readonly followers = new Set<Follower>();
  /** By place. */
  readonly grants: readonly (Grant<Viewer> | undefined)[];
  /** The router's version since which the grants are known to be as they are. */
  grantedSince = 0;
  readonly #rules: SightRules;
  readonly #parts: readonly RuleFilter[];
  #claims: Predicate[] | undefined;
  #signature: string | undefined;

  constructor(crowd: Crowd, name: string, rules: SightRules, parts: readonly RuleFilter[], grants: Grants<Viewer>) {
    this.crowd = crowd;
    this.name = name;
    this.#rules = rules;
    this.#parts = [...parts];
    this.grants = parts.map((part) => (isGrant(part) ? grants.hold(part, this) : undefined));
    for (const [place, part] of parts.entries()) if (isPlain(part)) crowd.claims.add(this, String(place), part);
    crowd.viewers.set(name, this);
  }

  part(place: number): RuleFilter {
    const part = this.#parts[place];
    invariant(part !== undefined, 'all viewers of a crowd have the same places');
    return part;
  }

  claims(place: number, document: StoredDocument): boolean {
    this.#claims ??= new Array(this.#parts.length);
    this.#claims[place] ??= compileFilter(plainFilter(this.part(place)));
    return this.#claims[place](document);
  }

  /** The rules with the present ids in the place of each grant. */
  get grantedRules(): SightRules {
    const { visible, masks } = this.#rules;
    return {
      visible: visible && this.#granted(visible),
      masks: masks.map(({ paths, filter }) => ({ paths, filter: this.#granted(filter) })),
    };
  }

  /** Viewers of a crowd with equal signatures see the same at present. */
  get signature(): string {
    this.#signature ??= shortHash(textOf(this.grantedRules));
    return this.#signature;
  }

  /** Whether both are known to have seen the same at every version since this one. */
  wasLike(other: Viewer, version: number): boolean {
    if (other === this) return true;
    const isSteady = this.grantedSince <= version && other.grantedSince <= version;
    return isSteady && this.crowd === other.crowd && this.signature === other.signature;
  }

  regranted(version: number): void {
    this.#signature = undefined;
    this.grantedSince = version;
  }

  leave(grants: Grants<Viewer>): void {
    for (const [place, grant] of this.grants.entries()) {
      if (grant === undefined) this.crowd.claims.delete(this, String(place));
      else grants.release(grant, this);
    }
    this.crowd.viewers.delete(this.name);
  }

  #granted(rule: RuleFilter): RuleFilter {
    const counts = this.grants[this.#parts.indexOf(rule)]?.counts;
    if (counts !== undefined) return { kind: 'in', path: idPath, values: sortStrings([...counts.keys()]) };
    if (isPlain(rule)) return rule;
    if ('filters' in rule) return { ...rule, filters: rule.filters.map((member) => this.#granted(member)) };
    return { ...rule, filter: this.#granted(rule.filter) };
  }
}
