/**
 * Indexes the documents that were written since a position, under the reader keys of the users whom they may concern.
 * One index serves all users whose rules have one form. So a reconnecting device costs what its user has missed, and
 * not what the whole site wrote.
 *
 * A user may ignore all other documents for this reason: a document has the keys of each of its versions, under each
 * version of the documents that it references. If none is a key of the user, neither its old nor its current version
 * met the user's rule at the time of the token. So the current version may stand for the old one.
 */
import { liveLimits } from '../../common/limits/live-queries.ts';
import { isUnsettled } from '../../replica/crdt/unsettled.ts';
import type { Position } from '../../replica/crdt/version.ts';
import type { Steps } from '../../replica/environment/turns.ts';
import { mayDifferAt } from '../../replica/query/indexes/index-fields.ts';
import { judgedAtOnce } from '../../replica/query/past/timeline.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { Write, WrittenDocuments } from '../../replica/written-documents.ts';
import { type JoinTerm, joinsIn, type Term } from '../audiences/terms.ts';
import type { Crowd } from '../audiences/viewers.ts';
import type { ReaderKeys } from './reader-keys.ts';

export interface WrittenDocument {
  readonly collection: string;
  readonly id: string;
  /** Of its writes, in no order. */
  readonly positions: Position[];
}

/** A place at which a rule reads the documents of a collection. */
interface Role {
  readonly collection: string;
  /** Undefined for the judged documents themselves. */
  readonly term: JoinTerm | undefined;
  /** Its writes are filed up to here. */
  upTo: Position;
}

/** Each join comes after those behind it. */
const joinsFromFarEnd = (term: Term | undefined): readonly JoinTerm[] =>
  term === undefined ? [] : joinsIn(term).flatMap((join) => [...joinsFromFarEnd(join.behind), join]);

export class WriteIndex {
  readonly since: Position;
  /** Whether it has been up to date at any time. */
  hasServed = false;
  readonly #crowd: Crowd;
  readonly #written: WrittenDocuments;
  readonly #keys: ReaderKeys;
  readonly #roles: readonly Role[];
  readonly #documents = new Map<string, WrittenDocument>();
  readonly #byKey = new Map<string, Set<WrittenDocument>>();
  /** Files the writes before recent history, and returns whether they are known. Undefined once it has. */
  #earlier: Steps<boolean> | undefined;
  #writes = 0;
  #isKnown = true;

  constructor(crowd: Crowd, written: WrittenDocuments, keys: ReaderKeys, since: Position) {
    const { collection, visible, masks } = crowd.form;
    const roleOf = (name: string, term?: JoinTerm): Role => {
      return { collection: name, term, upTo: Math.max(since, written.recentStart(name)) };
    };
    const joins = [visible, ...masks.map(({ term }) => term)].flatMap(joinsFromFarEnd);
    this.since = since;
    this.#crowd = crowd;
    this.#written = written;
    this.#keys = keys;
    this.#roles = [...joins.map((term) => roleOf(term.join.collection, term)), roleOf(collection)];
    this.#earlier = this.#fileEarlier();
  }

  /** False for good once it lacks writes, or has too many. */
  isUsableIn({ history }: WrittenDocuments): boolean {
    const written = this.#written;
    if (!this.#isKnown || history !== written.history || this.#writes > liveLimits.indexedWrites) return false;
    return this.#roles.every(({ collection, upTo }) => upTo >= written.recentStart(collection));
  }

  /** Files some more writes. @returns whether it has all up to the present version */
  advance(): boolean {
    const earlier = this.#earlier;
    if (earlier === undefined) {
      const hasAll = this.#roles.every((role) => this.#fileRecent(role));
      this.hasServed ||= hasAll;
      return hasAll;
    }
    // A step that throws leaves the index unusable.
    this.#isKnown = false;
    const step = earlier.next();
    this.#isKnown = step.value !== false;
    if (step.done) this.#earlier = undefined;
    return false;
  }

  under(key: string): Iterable<WrittenDocument> {
    return this.#byKey.get(key) ?? [];
  }

  *#fileEarlier(): Steps<boolean> {
    const written = this.#written;
    const { since } = this;
    for (const [place, role] of this.#roles.entries()) {
      const { collection, term, upTo } = role;
      if (upTo === since) continue;
      const ofRules = yield* written.earlierWrites(collection, since, upTo);
      const others = term ? [] : yield* written.lastWrites(collection, since, upTo, liveLimits.indexedWrites);
      if (ofRules === undefined || others === undefined) return false;
      const writes = [...ofRules, ...others];
      const farther = this.#roles.slice(0, place);
      for (let start = 0; start < writes.length; start += judgedAtOnce) {
        while (!farther.every((one) => this.#fileRecent(one))) yield;
        for (const write of writes.slice(start, start + judgedAtOnce)) this.#file(role, write);
        yield;
      }
    }
    return true;
  }

  /** The roles behind this one must be up to date in this turn. @returns whether this one is, too */
  #fileRecent(role: Role): boolean {
    const { collection, term } = role;
    const written = this.#written;
    const writes = written.recentWrites(collection, role.upTo, judgedAtOnce);
    for (const write of writes) this.#file(role, write);
    const last = writes.length < judgedAtOnce ? undefined : writes.at(-1);
    role.upTo = last?.position ?? written.head;
    if (term === undefined) return last === undefined;
    for (const id of written.journaledIds(collection)) {
      const logged = written.logged(collection, id);
      if (logged !== undefined) this.#keys.remember(term, logged);
    }
    return last === undefined;
  }

  #file({ collection, term }: Role, { id, position, formerPosition, document: former }: Write): void {
    const present = this.#written.logged(collection, id);
    if (term !== undefined && this.#judgesAlike(former, present)) return;
    const name = `${collection} ${id}`;
    const document = this.#documents.getOrInsertComputed(name, () => ({ collection, id, positions: [] }));
    this.#writes += 1;
    // The order of touches has forgotten the former write, which may have come before recent history.
    if (formerPosition !== undefined && document.positions.at(-1) !== formerPosition)
      document.positions.push(formerPosition);
    document.positions.push(position);
    for (const version of [former, present]) {
      if (version === undefined) continue;
      const keys = term ? this.#keys.behind(term, version) : this.#keys.of(this.#crowd.form.visible, version);
      for (const key of keys) this.#byKey.getOrInsertComputed(key, () => new Set()).add(document);
    }
    if (term !== undefined && former !== undefined) this.#keys.remember(term, former);
  }

  /** Most writes behind a reference leave the fields that the rule reads as they are. */
  #judgesAlike(former: StoredDocument | undefined, present: StoredDocument | undefined): boolean {
    if (former === undefined || present === undefined) return false;
    if (isUnsettled(former.state) || isUnsettled(present.state)) return false;
    const fields = this.#crowd.fields.get(present.collection) ?? [];
    return !fields.some((field) => mayDifferAt([field])(former.state, present.state));
  }
}
