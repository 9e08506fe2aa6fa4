/**
 * Decides which of a device's rows a restore has lost. A client can send any row, so a document that the user never saw
 * is judged as if it had never existed. A row counts as not lost only for a reason that the user could learn anyway.
 */
import { BadUserInputError, ForbiddenError } from '../common/errors.ts';
import type { Loss, LossVerdict } from '../common/loss-verdicts.ts';
import { idsIn } from '../definitions/reference-paths.ts';
import { documentValue } from '../replica/crdt/document.ts';
import { lacksEdits } from '../replica/crdt/lost-edits.ts';
import type { Stamp } from '../replica/crdt/stamp.ts';
import type { LogId, Time } from '../replica/crdt/version.ts';
import type { Steps } from '../replica/environment/turns.ts';
import { erasureAt, type OwnersOf, statesOf } from '../replica/erasure/tombstones.ts';
import { decodeToken, type Token } from '../replica/names/causality-token.ts';
import { fieldReader } from '../replica/query/filters/fields.ts';
import { type Hidden, withoutHidden } from '../replica/query/hidden-fields.ts';
import { momentsOf, type Past, type Recollection } from '../replica/query/past/timeline.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import type { Replica } from '../replica/replica.ts';
import { documentJson } from '../replica/store/documents.ts';
import { equalValues } from '../replica/values/value.ts';
import type { View } from '../replica/view.ts';
import type { Rights } from './rights.ts';
import { conditionsOf, type Join, joinsOf } from './rule-filter.ts';
import { fieldsReadBy, RuleTimeline } from './rule-timeline.ts';
import { isVisible, maskedIn, sightRules } from './sight.ts';
import { isTokenOf, taggedForReadRules } from './token-tags.ts';
import { Verdicts } from './verdicts.ts';

/** Follows a claimed row's references only to documents that the principal sees. Others count as missing. */
class ClaimVerdicts extends Verdicts {
  readonly #rights: Rights;
  readonly #whole: Verdicts;

  constructor(view: View, rights: Rights, whole: Verdicts) {
    super(view);
    this.#rights = rights;
    this.#whole = whole;
  }

  override holds(join: Join, id: string): boolean {
    const target = join.kind === 'is' ? this.target(join.collection, id) : undefined;
    return target !== undefined && isVisible(this.#rights, target, this.#whole) && this.#whole.holds(join, id);
  }
}

interface History {
  readonly past: Past;
  readonly timeline: RuleTimeline;
}

/** Serves the rows of one collection, in one request. */
export class LossJudge implements Disposable {
  readonly #rights: Rights;
  readonly #ownersOf: OwnersOf;
  readonly #token: Token;
  readonly #hasSameRules: (collection: string) => boolean;
  /** The newest time in the device's version; undefined if its token does not say. */
  readonly #time: Time | undefined;
  readonly #origin: string;
  readonly #log: LogId;
  readonly #recollection: Recollection;
  readonly #view: View;
  readonly #verdicts: Verdicts;
  readonly #ofClaims: Verdicts;
  readonly #histories = new Map<string, History>();
  readonly #pasts: Disposable[] = [];

  /** @param token of the rows @throws {BadUserInputError} */
  constructor(replica: Replica, rights: Rights, token: string, ownersOf: OwnersOf) {
    this.#rights = rights;
    this.#ownersOf = ownersOf;
    this.#token = decodeToken(token, 'token');
    this.#hasSameRules = (collection) =>
      isTokenOf(rights, token) || token === taggedForReadRules(rights, collection, token);
    this.#time = this.#token.progress?.time;
    this.#origin = replica.id;
    this.#log = decodeToken(replica.token, 'token').log;
    this.#recollection = replica.recollection;
    this.#view = replica.read();
    this.#verdicts = new Verdicts(this.#view);
    this.#ofClaims = new ClaimVerdicts(this.#view, rights, this.#verdicts);
  }

  *verdictOn(row: StoredDocument): Steps<LossVerdict> {
    if (this.#isErased(row)) return 'ERASED';
    const stored = this.#view.get(row.collection, row.id);
    if (stored && this.#sees(stored)) return this.#compared(row, stored);
    const isWithdrawn = yield* stored ? this.#sawDocument(row) : this.#sawRemoval(row);
    if (isWithdrawn) return 'WITHDRAWN';
    if (isVisible(this.#rights, row, this.#ofClaims)) return this.#lossOf(row, this.#unreadIn(row, this.#ofClaims));
    if (yield* this.#wouldHaveSeen(row)) return 'WITHDRAWN';
    if (!this.#hasSameRules(row.collection)) return 'WITHHELD';
    // The documents that gave the right are lost too.
    return this.#lossOf(row, []);
  }

  [Symbol.dispose](): void {
    this.#view.close();
    for (const past of this.#pasts) past[Symbol.dispose]();
  }

  /**
   * Whether a row or one of its owners was erased. A lost row has no tombstone of its own if its owner was erased after
   * the restore. This reveals nothing new, as each writer of the row is told of the erasure too.
   */
  #isErased(row: StoredDocument): boolean {
    const states = statesOf(this.#view);
    return [row, ...this.#ownersOf(row)].some((name) => erasureAt(states, name, this.#time ?? 0) !== undefined);
  }

  #compared(row: StoredDocument, stored: StoredDocument): LossVerdict {
    const unread = this.#unreadIn(stored);
    const shown = withoutHidden(stored, unread);
    const former = documentValue(withoutHidden(row, unread).state);
    if (lacksEdits(shown.state, former, (stamp) => this.#isAfterLoss(stamp), this.#time))
      return { ...this.#lossOf(row, unread), after: documentJson(shown) };
    return equalValues(documentValue(shown.state), former) ? 'SAME' : 'SUPERSEDED';
  }

  /** A queued write has its client's time, so the place of a stamp counts too. */
  #isAfterLoss({ time, log, position, origin }: Stamp): boolean {
    if (this.#time !== undefined && time > this.#time) return true;
    if (log !== this.#log) return false;
    // An embedded site goes on in the same log, under a new origin.
    return log !== this.#token.log || position > this.#token.position || origin === this.#origin;
  }

  #lossOf(row: StoredDocument, unread: readonly Hidden[]): Loss {
    const whole = documentValue(row.state);
    const shown = documentValue(withoutHidden(row, unread).state);
    return {
      hidden: Object.keys(whole).filter((key) => !equalValues(whole[key], shown[key])),
      owners: this.#ownersOf(row),
    };
  }

  #unreadIn(document: StoredDocument, verdicts = this.#verdicts): readonly Hidden[] {
    const { collection } = document;
    return [...this.#rights.hidden(collection), ...maskedIn(this.#rights.masks(collection), document, verdicts)];
  }

  #sees(document: StoredDocument): boolean {
    return isVisible(this.#rights, document, this.#verdicts);
  }

  /** Whether the principal may know that the document was removed after the loss. */
  *#sawRemoval(row: StoredDocument): Steps<boolean> {
    const removal = this.#recollection.removalOf(row);
    if (removal === undefined || removal.time <= (this.#time ?? 0)) return false;
    if (this.#rights.visible(row.collection) === undefined) return true;
    const mayKnow = removal.document ? this.#sees(removal.document) : this.#mayCreate(row);
    return mayKnow || (yield* this.#sawDocument(row));
  }

  /** Whether the user may create the row. Such a user would also learn of its removal from a refused upsert. */
  #mayCreate(row: StoredDocument): boolean {
    try {
      this.#rights.checkUpsert(undefined, row, documentValue(row.state), this.#verdicts);
      return true;
    } catch (error) {
      if (error instanceof ForbiddenError || error instanceof BadUserInputError) return false;
      throw error;
    }
  }

  /** Whether the user could see the document earlier. The query `changes` also reveals such a document's removal. */
  *#sawDocument({ collection, id }: Pick<StoredDocument, 'collection' | 'id'>): Steps<boolean> {
    const { past, timeline } = yield* this.#historyOf(collection);
    return momentsOf(past, timeline, collection, id).some(({ seen }) => seen !== undefined);
  }

  /** Whether the principal had the right to such a row in this history, through documents that the principal saw. */
  *#wouldHaveSeen(row: StoredDocument): Steps<boolean> {
    const rule = this.#rights.visible(row.collection);
    for (const join of rule ? joinsOf(rule) : []) {
      if (join.kind === 'some') return false;
      for (const id of idsIn(join.path, fieldReader(join.path)(row)))
        if (!(yield* this.#sawDocument({ collection: join.collection, id }))) return false;
    }
    const { past, timeline } = yield* this.#historyOf(row.collection);
    return [past.since, ...timeline.turnsOf(row)].some((position) => timeline.holds(row, position));
  }

  *#historyOf(collection: string): Steps<History> {
    const known = this.#histories.get(collection);
    if (known !== undefined) return known;
    const rules = sightRules(this.#rights, collection);
    const past = yield* this.#recollection.longestPast(fieldsReadBy(collection, conditionsOf(rules)));
    this.#pasts.push(past);
    const history = { past, timeline: yield* RuleTimeline.over(past, rules) };
    this.#histories.set(collection, history);
    return history;
  }
}
