/** erasure.md and clients/reference.md, section "Erased data". */
import type { Fault, Write } from './journal.ts';
import { type Act, clockToleranceMilliseconds, type Fact, type Past } from './past.ts';
import type { State } from './state.ts';
import { all, any, maybe, no, sureIf, type Truth, yes } from './truth.ts';

const erasuresOf = (past: Past, { document }: Act): readonly Act[] =>
  past.endsOf(document).filter(({ kind, write }) => kind === 'erase' && write.arrivals.length > 0);

const isAfter = (at: number, { sweptAt }: Write): boolean =>
  sweptAt !== undefined && at > sweptAt + clockToleranceMilliseconds;

function covers(past: Past, erasure: Act, fact: Fact): Truth {
  const { write } = fact;
  if (past.saw(erasure.write, write) === yes) return yes;
  // "A transaction that has seen the tombstone may create a new document with the same id."
  const saw = past.saw(write, erasure.write);
  if (saw === yes && isAfter(write.at, erasure.write) && fact.document === erasure.document) return no;
  // X5: the commit drops a late write to an erased document, unless the write may be meant to create a new one.
  const isReused = past.actsOn(erasure.document).some((act) => past.saw(act.write, erasure.write) !== no);
  // X5: a device that had seen the document's removal may reuse the id too, if it writes after the erasure.
  const followsRemoval =
    write.at > erasure.write.at - clockToleranceMilliseconds &&
    past.endsOf(erasure.document).some((end) => end.kind === 'remove' && past.saw(write, end.write) !== no);
  return sureIf(saw === no && !isReused && !followsRemoval);
}

export function isErased({ past, moment }: State, fact: Fact): Truth {
  const truths = erasuresOf(past, fact).map((erasure) => {
    if (erasure.write.at > moment.at) return no;
    // A job takes the dependents, and a restore may repeat an erasure whose receipt it has lost.
    const isDone = moment.isSettled && moment.receipts.has(erasure.write.number);
    return all(covers(past, erasure, fact), isDone ? yes : maybe);
  });
  return any(...truths, mayNameErasedFile(past, fact) ? maybe : no);
}

/** merge-cases.md: if a disconnected replica attaches an erased file to another document, the file stays erased. */
function mayNameErasedFile(past: Past, { field, value, write }: Fact): boolean {
  if (field !== 'photo') return false;
  const erasures = past.facts
    .filter((use) => use.value === value && use.write !== write)
    .flatMap((use) => erasuresOf(past, use));
  return erasures.some((erasure) => past.met(erasure.write, write) !== yes && past.met(write, erasure.write) !== yes);
}

/** erasure.md: a file stays if "another document or its history has" it at the erasure, or its upload begins later. */
function isFileErased(end: State, fact: Fact): boolean {
  const { past } = end;
  const uses = past.facts.filter(({ value }) => value === fact.value);
  return erasuresOf(past, fact).some(({ write: erasure, document }) => {
    if (past.saw(erasure, fact.write) !== yes) return false;
    const isLate = ({ write }: Fact) => !write.isAtSpoke && write.arrivals.every(({ at }) => isAfter(at, erasure));
    return uses.every((use) => isLate(use) || past.lineOf(use.document).includes(document));
  });
}

/** A device may keep a file that its user added, as long as no confirmed row has referenced it. */
function isOnlyAdded({ journal }: Past, { value }: Fact, user: string | undefined): boolean {
  if (user === undefined || journal.addersByFile.get(value) !== user) return false;
  const rows = journal.screens.filter(({ device }) => device === user).flatMap((screen) => [...screen.rows.values()]);
  return !rows.some(({ photo }) => photo.includes(value));
}

/** No storage has an erased value or file. */
export function* keptAfterErasure(end: State): Generator<Fault> {
  const { facts, journal } = end.past;
  for (const fact of facts) {
    if (isErased(end, fact) !== yes) continue;
    const isGone =
      fact.field === 'photo'
        ? isFileErased(end, fact)
        : facts.every((other) => other.value !== fact.value || isErased(end, other) === yes);
    for (const { place, user, values } of isGone ? journal.holdings : [])
      if (values.has(fact.value) && !isOnlyAdded(end.past, fact, user))
        yield { kind: 'erased value', text: `${place} has ${fact.value} of the erased ${fact.document}` };
  }
}

/** X5: if a device upserts after the erasure, unaware of it, the write fails, and `status.refused` keeps its values. */
export function* droppedAfterErasure({ past, moment }: State, stored: ReadonlySet<string>): Generator<Fault> {
  for (const fact of past.facts) {
    const { write, document } = fact;
    if (!write.queued || write.form !== 'upsert' || write.isAtSpoke || !write.hasTrueTime) continue;
    if (!moment.receipts.has(write.number) || stored.has(document)) continue;
    const [erasure, ...others] = past.endsOf(document).map((end) => end.write);
    if (!erasure || others.length > 0 || !isAfter(write.at, erasure)) continue;
    if (past.saw(write, erasure) === no && past.met(write, erasure) === yes)
      yield { kind: 'dropped write', text: `write ${write.number} of ${document} is neither stored nor listed` };
  }
}
