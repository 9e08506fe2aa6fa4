/**
 * What the documents hold after a set of writes. One rule serves fields, sets, counters and removals:
 * a value is there if its write is in effect, and no write in effect has seen and taken the value.
 * A write that was undone is not in effect. A migration and a sink's reaction change nothing here.
 */
import { isErased } from './erasures.ts';
import { type Arrival, type Field, isRegister, type Name, type Screen } from './journal.ts';
import { type Act, type Fact, type Past, undosOf } from './past.ts';
import { all, any, maybe, no, not, sureIf, type Truth, whichever, yes } from './truth.ts';

export type Moment = Pick<Screen, 'receipts' | 'at'> & Partial<Pick<Screen, 'askedAt' | 'device' | 'isSettled'>>;

const findingsByAct = new WeakMap<Act, Truth>();

/** A queued update by filter skips a row that was removed before it arrived (V30). */
function findsRow(past: Past, act: Act): Truth {
  const { write, document } = act;
  if (write.form !== 'filter' || !write.queued) return yes;
  if (write.arrivals.length === 0 || past.endsOf(document).length === 0) return yes;
  const known = findingsByAct.get(act);
  if (known !== undefined) return known;
  // After retries at several servers, each of two writes can have arrived after the other.
  findingsByAct.set(act, maybe);
  const states = write.arrivals.map((arrival) => new State(past, arrival));
  const truth = whichever(...states.map((state) => any(...past.factsOf(document).map((fact) => state.holds(fact)))));
  findingsByAct.set(act, truth);
  return truth;
}

export class State {
  readonly past: Past;
  readonly moment: Moment;
  readonly #truthsByFact = new Map<Fact, Truth>();

  constructor(past: Past, moment: Moment) {
    this.past = past;
    this.moment = moment;
  }

  /** Whether the field has the value, shown or in a conflict. */
  has(document: Name, field: Field, value: string): Truth {
    const facts = this.past.factsOf(document, field).filter((fact) => fact.value === value);
    return any(...facts.map((fact) => this.holds(fact)));
  }

  possibleValues(document: Name, field: Field): readonly string[] {
    const facts = this.past.factsOf(document, field).filter((fact) => this.holds(fact) !== no);
    return facts.map(({ value }) => value);
  }

  holds(fact: Fact): Truth {
    const truth = this.#truthsByFact.get(fact) ?? all(this.holdsUnlessErased(fact), not(isErased(this, fact)));
    this.#truthsByFact.set(fact, truth);
    return truth;
  }

  holdsUnlessErased(fact: Fact): Truth {
    const isWritten = any(this.#isInEffect(fact, fact), this.#mayReturnFromSpoke(fact) ? maybe : no);
    if (isWritten === no) return no;
    const takers = this.#takersOf(fact);
    const undone = takers.filter((act) => this.#hasUndo(act) && this.#reaches(act, fact) !== no);
    const isRestored = undone.length > 0 || this.#hasUndo(fact);
    const isTaken = takers.map((act) => {
      // merge-cases.md: until the site has completed a removal, "readers see the restored value". Beside an assignment
      // that had not seen the undo, the restored value is a concurrent write.
      const mayMiss = isRestored && !undone.includes(act) && (act.kind === 'set' || !this.moment.isSettled);
      const isSure = !mayMiss && !this.past.mayHaveLostToken(act.write);
      return all(this.#isInEffect(act, fact), this.#reaches(act, fact), sureIf(isSure));
    });
    return all(isWritten, not(any(...isTaken)), sureIf(!undone.some((act) => this.#tookConflict(act, fact))));
  }

  /** The device replays an unsent write on rows that the write had not seen, and the server has yet to judge it. */
  mayBeUnsent({ write }: Act): boolean {
    const { device, isSettled, at } = this.moment;
    return !isSettled && device !== undefined && write.device === device && write.at <= at;
  }

  #hasUndo({ write }: Act): boolean {
    return undosOf(write, this.moment.at).length > 0;
  }

  /**
   * backup.md: a restored hub "gets back what its spokes wrote". That includes the values that a spoke's undo restored.
   */
  #mayReturnFromSpoke(fact: Fact): boolean {
    const { past, moment } = this;
    if (!past.mayBeLost(fact.write) || past.journal.restores.every(({ at }) => at > moment.at)) return false;
    const isUndoneAtSpoke = ({ write }: Act) => undosOf(write, moment.at).some(({ isAtSpoke }) => isAtSpoke);
    return this.#takersOf(fact).some((act) => isUndoneAtSpoke(act) && this.#reaches(act, fact) !== no);
  }

  #takersOf({ document, field, value, write }: Fact): readonly Act[] {
    const isTaker = (act: Act) => {
      if (act.kind === 'remove') return true;
      if (act.document !== document || act.field !== field) return false;
      return act.kind === 'discard' ? act.value === value : act.kind !== 'add';
    };
    const acts = this.past.lineOf(document).flatMap((name) => this.past.actsOn(name));
    return acts.filter((act) => act.write !== write && isTaker(act));
  }

  #reaches(act: Act, fact: Fact): Truth {
    const saw = any(this.past.saw(act.write, fact.write), this.mayBeUnsent(act) ? maybe : no);
    if (act.document === fact.document) return saw;
    // fields.md: the hub's cascade for a spoke "covers the dependents that the hub has when the removal arrives".
    // A redo removes the document anew, with the dependents that it has then.
    const isLate = act.write.isAtSpoke || undosOf(act.write).length > 1;
    return all(any(saw, isLate ? maybe : no), this.#cascades(act, fact.document));
  }

  /** Whether the document depended on the removed one when the removal arrived. */
  #cascades(removal: Act, document: Name): Truth {
    if (document === removal.document) return yes;
    const { past } = this;
    const parents = past.parentsOf(document);
    const isPlain = parents.length === 1 && past.endsOf(document).every((end) => end === removal);
    const isReached = any(...parents.map((parent) => this.#cascades(removal, parent)));
    return all(isReached, sureIf(isPlain && !this.mayBeUnsent(removal)));
  }

  #isInEffect(act: Act, fact: Fact): Truth {
    if (this.#hasUndo(act) && this.#mayBeSkipped(act, fact)) return maybe;
    const mayMiss =
      act.isInDoubt || (this.mayBeUnsent(act) && ['filter', 'guarded', 'removal'].includes(act.write.form));
    if (!this.moment.receipts.has(act.write.number)) return no;
    return mayMiss ? maybe : findsRow(this.past, act);
  }

  /** The reasons for which merge-cases.md lets an undo leave a field or a document alone. */
  #mayBeSkipped(act: Act, { document, field }: Fact): boolean {
    const { past } = this;
    const { write } = act;
    // The hub judges a spoke's undo again, whenever that arrives.
    const ends = undosOf(write).map(({ isAtSpoke, acceptedAt }) => (isAtSpoke ? undefined : acceptedAt));
    const isInTime = ({ at }: Arrival) => ends.some((end) => end === undefined || at <= end);
    const isRival = (other: Act) => other.write !== write && other.write.arrivals.some(isInTime);
    const isSince = (other: Act) => isRival(other) && (past.saw(write, other.write) !== yes || this.#hasUndo(other));
    // REMOVED_SINCE and TARGET_MISSING
    if (past.endsOf(document).some(isSince)) return true;
    if (past.lineOf(document).length > 1 && past.endsOf(document).some(isRival)) return true;
    const isRedone = undosOf(write).length > 1;
    const isFirst = past.actsOn(document).every((other) => past.saw(write, other.write) !== yes);
    const mayCreate = write.form === 'upsert' && (isFirst || past.endsOf(document).some(isRival));
    if (mayCreate || (act.kind === 'remove' && isRedone)) {
      // WRITTEN_SINCE and REFERRED_TO keep a whole document. A spoke cannot tell the hub's sink from a person.
      const isBelow = (other: Act) => past.lineOf(other.document).includes(act.document);
      return undosOf(write).some((undo) => undo.isAtSpoke) || past.acts.some((next) => isSince(next) && isBelow(next));
    }
    if (act.kind === 'remove') {
      // Somebody has reused the id, or written to the remnant. The hub takes a moment to undo its own cascade.
      if (write.isAtSpoke && !this.moment.isSettled) return true;
      const later = past.lineOf(document).flatMap((name) => past.actsOn(name).filter(isSince));
      return later.some((other) => other.write.form === 'upsert' || other.field === field);
    }
    const rivals = past.actsOn(document).filter((other) => isSince(other) && other.field === field);
    return rivals.some((other) => {
      if (other.kind === 'add' && act.kind !== 'clear') return false;
      // Somebody else may have removed the same value.
      if (act.kind === 'clear' || act.kind === 'discard') return true;
      return past.saw(other.write, write) !== no;
    });
  }

  /** merge-cases.md, CONFLICT: "The shown value is back, and the others are only in the history". */
  #tookConflict(act: Act, fact: Fact): boolean {
    if (!isRegister(fact.field)) return false;
    const { past } = this;
    const isConcurrent = ({ write }: Fact) => any(past.saw(write, fact.write), past.saw(fact.write, write)) !== yes;
    const rivals = past.factsOf(fact.document, fact.field).filter((other) => other.value !== fact.value);
    return rivals.some((other) => isConcurrent(other) && this.#reaches(act, other) !== no);
  }
}
