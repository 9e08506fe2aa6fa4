/**
 * Finds the audience of a document: the subscribers who may see it. Testing each subscriber's rule would cost time for
 * every subscriber. So the rule's references are followed once from the document, up to the conditions on memberships
 * (grants) and claims, and a lookup then tells whether a subscriber meets these.
 */

import { isUnsettled } from '../../replica/crdt/unsettled.ts';
import { fieldReader } from '../../replica/query/filters/fields.ts';
import { withoutHidden } from '../../replica/query/hidden-fields.ts';
import type { DocumentReader } from '../../replica/query/indexes/document-reader.ts';
import { fewMatches } from '../../replica/query/plans/few-matches.ts';
import { costOfMatching } from '../../replica/query/plans/matching.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import { unsettled } from '../judgement.ts';
import { isJoin, joinedIds, type Some } from '../rule-filter.ts';
import { mayReferTo, Verdicts } from '../verdicts.ts';
import { type Audience, allOrNobody, complement, intersection, nobody, union } from './audience.ts';
import type { Grants, GrantTurns } from './grants.ts';
import type { JoinTerm, Term } from './terms.ts';
import type { Crowd, Showing, Viewer } from './viewers.ts';

/** With more documents behind `some`, a viewer's own lookup is cheaper than a test of each. */
const mostTested = 64;
/** With more documents behind `some`, all viewers are candidates. */
const mostListed = 4_096;
/** The audiences that are kept for one join. */
const mostKept = 10_000;

const lasting = new WeakMap<Crowd, Audiences>();

/** To be called when a collection that the crowd's rules read is written, and when one of its viewers leaves. */
export const forgetAudiences = (crowd: Crowd): void => void lasting.delete(crowd);

/** The audiences of documents at one version. */
export class Audiences {
  readonly reader: DocumentReader;
  readonly #grants: Grants<Viewer>;
  readonly #turns: GrantTurns<Viewer> | undefined;
  readonly #verdicts: Verdicts;
  readonly #byJoin = new Map<JoinTerm, Map<string, Audience>>();
  /** By collection. */
  readonly #isAllSettled = new Map<string, boolean>();

  /** @param turns of the grants since the version, unless that is the present one */
  constructor(reader: DocumentReader, grants: Grants<Viewer>, turns?: GrantTurns<Viewer>) {
    this.reader = reader;
    this.#grants = grants;
    this.#turns = turns?.size === 0 ? undefined : turns;
    this.#verdicts = new Verdicts(reader);
  }

  /**
   * The audiences for one crowd (the users whose rules have one form), cached until a collection that its rules read is
   * written. So users who subscribe between writes to other collections follow no reference twice. It is valid only for
   * the current version.
   */
  lastingFor(crowd: Crowd): Audiences {
    return lasting.getOrInsertComputed(crowd, () => new Audiences(this.reader, this.#grants));
  }

  isAllSettled(collection: string): boolean {
    const isAll =
      this.#isAllSettled.get(collection) ?? costOfMatching(this.reader, collection, unsettled).documents === 0;
    this.#isAllSettled.set(collection, isAll);
    return isAll;
  }

  showing(crowd: Crowd, document: StoredDocument): Showing {
    const { visible, hidden, masks } = crowd.form;
    const audience = this.of(crowd, visible, document);
    const shown = masks.map(({ term }) => this.of(crowd, term, document));
    const variants = new Map<string, StoredDocument>();
    return {
      candidates: audience.candidates,
      to(viewer) {
        if (!audience.has(viewer)) return undefined;
        let name = '';
        for (const ofMask of shown) name += ofMask.has(viewer) ? '+' : '-';
        let variant = variants.get(name);
        if (variant === undefined) {
          const masked = masks.flatMap(({ paths }, place) => (name[place] === '-' ? paths : []));
          variant = withoutHidden(document, [...hidden, ...masked]);
          variants.set(name, variant);
        }
        return variant;
      },
    };
  }

  /** The viewers for whom a term holds in a document. */
  of(crowd: Crowd, term: Term, document: StoredDocument): Audience {
    switch (term.kind) {
      case 'and':
      case 'or':
        return (term.kind === 'and' ? intersection : union)(term.terms.map((one) => this.of(crowd, one, document)));
      case 'not':
        return complement(this.of(crowd, term.term, document));
      case 'common':
        return allOrNobody(term.holds(document));
      case 'claim':
        return {
          has: (viewer) => viewer.claims(term.place, document),
          candidates: () => crowd.claimants(term.place, document),
        };
      case 'certain': {
        const asShown = this.of(crowd, term.term, document);
        if (!isUnsettled(document.state)) return asShown;
        // The stricter rules for an unsettled document can only take viewers out of the audience (R1, R2).
        return { ...asShown, has: (viewer) => this.#verdicts.allows(viewer.part(term.place), document) };
      }
      case 'join': {
        const id = term.join.kind === 'is' ? fieldReader(term.join.path)(document) : document.id;
        return typeof id === 'string' ? this.ofJoin(crowd, term, id) : nobody;
      }
    }
  }

  /** @see Verdicts.holds */
  ofJoin(crowd: Crowd, term: JoinTerm, id: string): Audience {
    const byId = this.#byJoin.get(term) ?? new Map<string, Audience>();
    let audience = byId.get(id);
    if (audience === undefined) {
      audience = this.#walk(crowd, term, id);
      if (byId.size === mostKept) byId.clear();
      this.#byJoin.set(term, byId.set(id, audience));
    }
    return audience;
  }

  #walk(crowd: Crowd, { join, place, behind, isPersonal }: JoinTerm, id: string): Audience {
    if (!isPersonal) return allOrNobody(this.#verdicts.holds(join, id));
    if (behind === undefined) return this.#granted(crowd, place, id);
    if (join.kind === 'is') {
      const target = this.reader.get(join.collection, id);
      return target === undefined ? nobody : this.of(crowd, behind, target);
    }
    const ofFew = this.#ofReferring(crowd, join, behind, id, mostTested);
    if (ofFew !== undefined) return ofFew;
    return {
      has: (viewer) => this.#looksUp(viewer, place, id),
      candidates: () => this.#ofReferring(crowd, join, behind, id, mostListed)?.candidates(),
    };
  }

  /** Undefined if more than `most` documents may refer to the id. */
  #ofReferring(crowd: Crowd, some: Some, behind: Term, id: string, most: number): Audience | undefined {
    const referring = fewMatches(this.reader, some.collection, mayReferTo(some, id), most);
    if (referring === undefined) return undefined;
    return union(referring.flatMap((one) => (joinedIds(some, one).includes(id) ? this.of(crowd, behind, one) : [])));
  }

  #granted(crowd: Crowd, place: number, id: string): Audience {
    const turns = this.#turns;
    return {
      has: (viewer) => {
        const grant = viewer.grants[place];
        if (grant?.counts === undefined) return this.#looksUp(viewer, place, id);
        return grant.counts.has(id) !== (turns?.get(grant)?.has(id) ?? false);
      },
      candidates: () => {
        const viewers: Viewer[] = [];
        for (const { holders } of [...this.#grants.of(id), ...(turns?.keys() ?? [])])
          for (const viewer of holders) if (viewer.crowd === crowd) viewers.push(viewer);
        return viewers;
      },
    };
  }

  #looksUp(viewer: Viewer, place: number, id: string): boolean {
    const join = viewer.part(place);
    return isJoin(join) && this.#verdicts.holds(join, id);
  }
}
