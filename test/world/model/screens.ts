/** Judges each answer that anybody got, by the writes whose receipts the answer has. */

import {
  type Fault,
  type Field,
  fields,
  isRegister,
  type Name,
  type Screen,
  type Versions,
  type Write,
} from './journal.ts';
import { clockToleranceMilliseconds, type Past, undosOf } from './past.ts';
import { admin, isPublic, mayRead } from './rights.ts';
import { State } from './state.ts';
import { no, yes } from './truth.ts';

function* judgeField(state: State, screen: Screen, document: Name, field: Field): Generator<Fault> {
  const values = screen.rows.get(document)?.[field] ?? [];
  const facts = state.past.factsOf(document, field);
  if (values.length === 0 && facts.length === 0) return;
  const place = `${field} of ${document}`;
  const isReadable = mayRead(state, screen.user, document, field);
  // client.md: "Only the server checks access rules", so a device shows what its own user has typed.
  const foreign = values.filter((value) => !facts.some((fact) => fact.value === value && state.mayBeUnsent(fact)));
  if (isReadable === no && foreign.length > 0) yield { kind: 'leak', text: `may not read ${foreign} in ${place}` };
  // merge-cases.md: until the site has completed a reset, readers see "the opposite increment".
  const isUndone = facts.some(({ write }) => undosOf(write, screen.at).length > 0);
  const isReset = state.past.actsOn(document).some((act) => act.kind === 'clear' && act.field === field);
  if (field === 'visits' && !screen.isSettled && isUndone && (isReset || state.past.endsOf(document).length > 0))
    return;

  for (const value of values)
    if (state.has(document, field, value) === no)
      yield { kind: 'stray value', text: `has ${value} in ${place}, which should not be there` };
  const due = facts.filter((fact) => isReadable === yes && state.holds(fact) === yes);
  if (screen.rows.has(document) || screen.asksFor(document))
    for (const { value } of due)
      if (!values.includes(value))
        yield { kind: 'lost value', text: `lacks ${value} in ${place}, and has [${values}]` };

  // collections.md: "The later value wins."
  const shown = facts.filter(({ value }) => value === values[0]).map(({ write }) => write);
  if (facts.some((fact) => state.mayBeUnsent(fact)) || !isRegister(field) || shown.length === 0) return;
  for (const { write, value } of due.filter((fact) => fact.write.hasTrueTime)) {
    const isLater = shown.every(({ at, hasTrueTime, queued, mayBeFromMemory, arrivals }) => {
      const latest = queued && !mayBeFromMemory ? at : Math.max(at, ...arrivals.map((arrival) => arrival.at));
      return hasTrueTime && write.at > latest + 2 * clockToleranceMilliseconds;
    });
    if (isLater) yield { kind: 'older value wins', text: `shows ${values[0]} in ${place}, but ${value} is later` };
  }
}

/** limits.md: the wait for a causality token. */
const tokenWaitMilliseconds = 5_000;

/**
 * A replica commits a queued write only once it has the version that the device shows (V9). That version may lack a
 * cause which only an answer of the server has shown.
 */
function mayPrecede({ journal }: Past, write: Write, cause: Write, screen: Screen): boolean {
  const views = write.queued?.before.views;
  if (!views || views.some((view) => view.screen.device !== undefined && view.screen.receipts.has(cause.number)))
    return false;
  // V4: "A tab shows the confirmed rows, with the queued mutations that they do not include replayed on top."
  if (screen.device === write.device && !screen.isSettled) return true;
  // W4: a request waits for its token's version, and then runs even without it. A disconnected replica does not wait.
  const waitEndsAt = Math.min(write.at + tokenWaitMilliseconds, journal.firstOutageAt);
  return write.arrivals.some(({ at, receipts }) => at >= waitEndsAt && !receipts.has(cause.number));
}

/** No write leaves the screen again, and none shows before its causes. */
function* judgeOrder(past: Past, screen: Screen, end: Screen): Generator<Fault> {
  const { writes } = past.journal;
  const missing = writes.filter(
    (write) =>
      end.receipts.has(write.number) &&
      !screen.receipts.has(write.number) &&
      undosOf(write).length === 0 &&
      !past.mayBeLost(write),
  );
  for (const cause of missing) {
    // An unsent write cannot be replayed while its row is away.
    const hasRows = cause.changes.every(({ document }) => screen.rows.has(document));
    if (screen.device !== undefined && cause.device === screen.device && !hasRows) continue;
    if (screen.known.has(cause.number)) yield { kind: 'write goes back', text: `drops write ${cause.number}` };
    // "A mutation waits for its uploads, and unrelated mutations overtake it."
    const mayBePassed = (device: string | undefined) =>
      device === cause.device &&
      writes.some(
        (write) =>
          write.device === device && write.at <= cause.at && write.changes.some(({ field }) => field === 'photo'),
      );
    const effects = writes.filter((write) => screen.receipts.has(write.number) && past.saw(write, cause) === yes);
    for (const write of effects)
      if (!mayBePassed(write.device) && !mayPrecede(past, write, cause, screen))
        yield { kind: 'effect before cause', text: `shows write ${write.number} before its cause ${cause.number}` };
  }
}

/** forms.md: "A new document has the same `_id` at both ends", and the server gets each mutation once. */
function* judgeSlips(past: Past, { slips, receipts }: Screen, end: Screen): Generator<Fault> {
  if (!slips) return;
  for (const { number } of past.journal.writes.filter(({ form }) => form === 'custom')) {
    const own = slips.filter((slip) => slip.number === number);
    const stored = end.slips?.find((slip) => slip.number === number);
    if (own.length !== Number(receipts.has(number)))
      yield { kind: 'torn write', text: `has ${own.length} slips of write ${number}` };
    if (stored && own.some(({ _id }) => _id !== stored._id))
      yield { kind: 'changed id', text: `has another id than the server for the slip of write ${number}` };
  }
}

/** @param end what the admin reads in the end */
export function* judgeScreen(past: Past, screen: Screen, end: Screen): Generator<Fault> {
  const state = new State(past, screen);
  for (const document of new Set([...past.documents.filter(screen.asksFor), ...screen.rows.keys()]))
    for (const field of fields) yield* judgeField(state, screen, document, field);
  yield* judgeOrder(past, screen, end);
  yield* judgeSlips(past, screen, end);
}

/**
 * history.md: the user must be able to read the document now. rules.md: "Each version must pass the rules with its own
 * values".
 */
export function* judgeVersions(past: Past, { screen, document, rows }: Versions): Generator<Fault> {
  const { user } = screen;
  if (user === admin || isPublic(document)) return;
  const state = new State(past, screen);
  // rules.md: for a removed document, "The rules judge its last values", with the user's current memberships.
  const mayBeRemoved = past.endsOf(document, screen.at).length > 0;
  // Whoever has lost their post by their own removal still gets that one version.
  const removals = past.endsOf(document, screen.at).filter(({ write }) => write.user === user && rows.length === 1);
  const states = [state, ...removals.flatMap(({ write }) => write.arrivals).map((arrival) => new State(past, arrival))];
  for (const row of rows) {
    const wards = row.parent.flatMap((parent) => past.lineOf(parent)).filter((name) => name.startsWith('wards/'));
    for (const field of fields.filter((name) => row[name].length > 0)) {
      const wasHidden = wards.every((ward) => states.every((each) => mayRead(each, user, ward, field) === no));
      if (wasHidden || (!mayBeRemoved && mayRead(state, user, document) === no))
        yield { kind: 'leak', text: `may not read ${row[field]} in the history of ${document}` };
    }
  }
}
