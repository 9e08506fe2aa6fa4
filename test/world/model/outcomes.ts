/** Judges what became of each write: it counts or its user hears of the refusal, and either has a reason. */
import { collectionOf, type Fault, type Name, type Receipts, type Write } from './journal.ts';
import { type Act, type Fact, type Past, undosOf } from './past.ts';
import { mayRead, postOf } from './rights.ts';
import { screenWith } from './sight.ts';
import { State } from './state.ts';
import { no, yes } from './truth.ts';

export const mayBeCancelled = ({ cancellation }: Write): boolean => cancellation === 'asked' || cancellation === 'done';

/** The sink edits each new chart, and no receipt tells whether a user has seen that edit. */
const mayWakeSink = ({ document, write }: Act): boolean =>
  collectionOf(document) === 'charts' && write.form === 'upsert' && write.number > 0;

/** No rule hides a topic, so a server knows a missing one as removed, and an update by filter goes on without it. */
const skipsIfRemoved = (past: Past, { form }: Write, document: Name): boolean =>
  form === 'filter' &&
  collectionOf(document) === 'topics' &&
  past.endsOf(document).every(({ kind }) => kind !== 'erase');

/** False if the write is plainly in order: its documents and its user's rights were there, and nobody touched them. */
function mayBeRefused(past: Past, write: Write): boolean {
  const { form, queued, user, changes } = write;
  if (form === 'invalid' || !queued || past.mayHaveLostToken(write)) return true;
  if (write.mayBeFromMemory && write.refusal === 'STORAGE_FAILED') return true;
  const { blocked, roleChanges } = past.journal;
  if (blocked.has(write.number)) return true;
  const state = new State(past, queued.before.views[0].screen);
  const isUnsure = (other: Write) =>
    other !== write &&
    (past.saw(write, other) !== yes || other.refusal !== undefined || mayBeCancelled(other) || other.undos.length > 0);
  return changes.some(({ document, field, kind, value }) => {
    const line = past.lineOf(document);
    const deciding = [...line, ...line.map((name) => postOf(name, user))].flatMap((name) => past.actsOn(name));
    const decisions = deciding.filter((act) => !act.field || act.field === 'parent' || act.write.form === 'upsert');
    const isDisturbed =
      decisions.some((act) => isUnsure(act.write)) || past.endsOf(document).some((end) => end.write !== write);
    if (isDisturbed && !skipsIfRemoved(past, write, document)) return true;
    const screen = screenWith(write, document);
    if (form !== 'upsert' && !screen) return true;
    // Offline, a device cannot update a row that only the server has shown.
    if (form !== 'upsert' && screen?.device === undefined && write.refusal === 'NOT_SYNCED') return true;
    if (mayRead(state, user, document, field) !== yes) return true;
    if (field === 'fee') return roleChanges.some((change) => change.user === user);
    if (field === 'parent') return mayRead(state, user, value ?? '') !== yes;
    // The file may be erased, hidden by now, or unknown to the device.
    if (field === 'photo' && past.journal.addersByFile.get(value ?? '') !== write.device) return true;
    if (field === 'photo') return past.facts.some((fact) => fact.value === value && fact.write !== write);
    if (kind !== 'remove') return false;
    const below = past.acts.filter((act) => past.lineOf(act.document).includes(document));
    return below.some((act) => isUnsure(act.write) || mayWakeSink(act));
  });
}

/** conflicts.md: a removal is refused if somebody has changed a dependent. Only what its user may read counts. */
function unseenDependentOf(removal: Write, state: State, removed: Name): Fact | undefined {
  const { past } = state;
  if (!removal.queued) return undefined;
  return past.facts.find((fact) => {
    const [, ...above] = past.lineOf(fact.document);
    if (!above.includes(removed) || past.saw(removal, fact.write) !== no) return false;
    // A document that has moved or lost its parent may not have depended on the removed one at that time.
    const isPlain = (name: Name) => past.parentsOf(name).every((parent) => state.has(name, 'parent', parent) === yes);
    if (![fact.document, ...above].every(isPlain)) return false;
    return state.holds(fact) === yes && mayRead(state, removal.user, fact.document, fact.field) === yes;
  });
}

/** Why the server that had this state should have refused the write. */
function objectionTo(write: Write, state: State): Fault | undefined {
  const { past } = state;
  for (const { document, field, kind, isInDoubt } of write.changes) {
    if (isInDoubt || past.endsOf(document, state.moment.at).some((end) => end.kind === 'erase')) continue;
    const facts = past.factsOf(document);
    const isGone = facts.every((fact) => state.holds(fact) === no);
    const isThere = facts.some((fact) => state.holds(fact) === yes);
    if (isThere && mayRead(state, write.user, document, field) === no)
      return { kind: 'forbidden write', text: `${write.user} had no right to ${document}` };
    const below = kind === 'remove' && isThere ? unseenDependentOf(write, state, document) : undefined;
    if (below) return { kind: 'partial removal', text: `its user had not seen ${below.value} in ${below.document}` };
    if (!screenWith(write, document)) continue;
    const needsRow = kind !== 'remove' && write.form !== 'filter';
    if (needsRow && isGone && past.endsOf(document).some((end) => past.saw(write, end.write) === no))
      return { kind: 'edit of a removed document', text: `it edits ${document}, which was removed` };
    const unseen = facts.find((fact) => state.holds(fact) === yes && past.saw(write, fact.write) === no);
    if (kind === 'remove' && unseen)
      return { kind: 'partial removal', text: `its user had not seen ${unseen.value} in ${document}` };
  }
  return undefined;
}

/** undo.md, merge-cases.md: UNDO_UNAVAILABLE is for a transaction that is unlogged, somebody else's, or too old. */
function isMissingFromHistory({ journal }: Past, { undos: [undo], arrivals, isAtSpoke }: Write): boolean {
  if (undo?.refusal !== 'UNDO_UNAVAILABLE' || undo.isAtSpoke !== isAtSpoke || journal.restores.length > 0) return false;
  return undo.at + 1_000 < journal.firstOutageAt && arrivals.every(({ at }) => at + 1_000 < undo.at);
}

/** @param stored the receipts that the site has in the end */
export function* judgeOutcome(past: Past, write: Write, stored: Receipts): Generator<Fault> {
  const { number, outcome, refusal, arrivals } = write;
  const counts = stored.has(number);
  const undos = undosOf(write);
  if (refusal !== undefined && !mayBeRefused(past, write))
    yield { kind: 'needless refusal', text: `write ${number} is refused without a reason, with ${refusal}` };
  if (past.mayBeLost(write)) return;
  if (counts && refusal !== undefined)
    yield { kind: 'refused write counts', text: `write ${number} counts, but was refused with ${refusal}` };
  if (undos.length === 0 && arrivals.some(({ isRepeated }) => isRepeated))
    yield { kind: 'repeated write', text: `write ${number} ran again at a server that had committed it` };
  if (counts && write.cancellation === 'done')
    yield { kind: 'cancelled write counts', text: `write ${number} counts, but was cancelled` };
  if (counts && !past.journal.delivered.has(number))
    yield { kind: 'missed event', text: `the sink never got write ${number}` };

  if (counts && isMissingFromHistory(past, write))
    yield { kind: 'no undo', text: `the undo of write ${number} does not find its transaction` };

  const isKnown = undos.every(
    (undo) => undo.outcome === 'accepted' && past.journal.restores.every(({ at }) => at < undo.at),
  );
  const isUndone = undos.length % 2 === 1;
  if (isKnown && isUndone && counts) yield { kind: 'lost undo', text: `write ${number} was undone, but counts` };
  if (isKnown && !isUndone && !counts && outcome === 'accepted' && refusal === undefined && !mayBeCancelled(write))
    yield { kind: 'lost write', text: `write ${number} is neither stored nor listed as refused` };

  const objections = counts ? arrivals.map((arrival) => objectionTo(write, new State(past, arrival))) : [];
  const [first] = objections;
  if (first && !objections.includes(undefined))
    yield { kind: first.kind, text: `write ${number} was accepted, but ${first.text}` };
}
