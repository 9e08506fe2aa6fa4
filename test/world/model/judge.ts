/** The verdict on a schedule. docs/internals/testing.md says how the model works. */

import { droppedAfterErasure, keptAfterErasure } from './erasures.ts';
import type { Fault, Journal, Screen } from './journal.ts';
import { isLeafletTitle, judgeShelves } from './library.ts';
import { hiddenAmongLosses, judgeLosses } from './losses.ts';
import { leakedMarks } from './marks.ts';
import { judgeOutcome } from './outcomes.ts';
import { type Fact, Past } from './past.ts';
import { mayRead } from './rights.ts';
import { judgeScreen, judgeVersions } from './screens.ts';
import { State } from './state.ts';
import { all, no } from './truth.ts';

/** history.md: the user must be able to read the document now, or by its last values if it is removed. */
function mayBeInKeptHistory(end: State, user: string, { document, field }: Fact): boolean {
  const { past } = end;
  if (!past.journal.keptHistories.some((kept) => kept.user === user && kept.document === document)) return false;
  return past.endsOf(document).length > 0 || mayRead(end, user, document, field) !== no;
}

/** clients/reference.md: a device "deletes each row that leaves it, with the row's files". */
function* keptOnDevices(end: State): Generator<Fault> {
  for (const { place, user, values } of end.past.journal.holdings) {
    if (user === undefined) continue;
    for (const value of [...values].filter((text) => !isLeafletTitle(text))) {
      const facts = end.past.facts.filter((fact) => fact.value === value);
      // files.md: an added file "stays for at least a day".
      if (end.past.journal.addersByFile.get(value) === user) continue;
      if (facts.some((fact) => mayBeInKeptHistory(end, user, fact))) continue;
      if (facts.every((fact) => all(end.holds(fact), mayRead(end, user, fact.document, fact.field)) === no))
        yield { kind: 'leak', text: `${place} has ${value}, which ${user} cannot read` };
    }
  }
}

function* seenBy({ reader }: Screen, faults: Iterable<Fault>): Generator<Fault> {
  for (const { kind, text } of faults) yield { kind, text: `${reader} ${text}` };
}

/** @param end what the admin reads at the hub once all has settled @returns the faults, causes before their effects */
export function* judge(journal: Journal, end: Screen): Generator<Fault> {
  const past = new Past(journal);
  const state = new State(past, end);
  for (const write of journal.writes) yield* judgeOutcome(past, write, end.receipts);
  for (const screen of [end, ...journal.screens]) yield* seenBy(screen, judgeScreen(past, screen, end));
  for (const versions of journal.versions) yield* seenBy(versions.screen, judgeVersions(past, versions));
  yield* judgeLosses(past, end.receipts);
  yield* hiddenAmongLosses(state);
  yield* judgeShelves(journal);
  yield* droppedAfterErasure(state, new Set(end.rows.keys()));
  yield* keptAfterErasure(state);
  yield* keptOnDevices(state);
  yield* leakedMarks(journal);
}
