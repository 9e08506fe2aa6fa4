/** clients/reference.md: after a restore, a device "lists the lost rows". The receipts stand for all rows. */
import type { Fault, Receipts } from './journal.ts';
import { mayBeCancelled } from './outcomes.ts';
import { type Fact, type Past, undosOf } from './past.ts';
import { isAccountant, mayRead, postOf } from './rights.ts';
import type { State } from './state.ts';
import { no } from './truth.ts';

/** Whether the user lacks the right to a value, and would lack it without the restore, too. */
function isHidden(end: State, user: string, { document, field }: Fact): boolean {
  const { past } = end;
  if (field === 'fee' && !isAccountant(past.journal, user)) return true;
  const deciding = past.lineOf(document).flatMap((name) => [...past.actsOn(name), ...past.actsOn(postOf(name, user))]);
  const decisions = deciding.filter((act) => !act.field || act.field === 'parent' || act.field === 'role');
  const mayHaveLostRight = decisions.some(({ write }) => past.mayBeLost(write) || write.undos.length > 0);
  return !mayHaveLostRight && mayRead(end, user, document, field) === no;
}

export function* hiddenAmongLosses(end: State): Generator<Fault> {
  for (const { device, values } of end.past.journal.losses)
    for (const value of values) {
      const facts = end.past.facts.filter((fact) => fact.value === value);
      if (facts.length > 0 && facts.every((fact) => isHidden(end, device, fact)))
        yield { kind: 'leak', text: `${device} lists ${value} as lost, and may not read it` };
    }
}

/** @param stored the receipts that the site has in the end */
export function* judgeLosses(past: Past, stored: Receipts): Generator<Fault> {
  const { losses, restores, screens, writes } = past.journal;
  for (const { device, isAtSpoke, documents } of losses) {
    if (restores.length === 0 && documents.size > 0)
      yield { kind: 'false loss', text: `${device} lists ${[...documents]} as lost, without a restore` };
    for (const write of writes.filter((one) => undosOf(one).length === 0)) {
      const { number } = write;
      const isListed = documents.has(`receipts/${number}`);
      if (isListed && !past.mayBeLost(write))
        yield { kind: 'false loss', text: `${device} lists write ${number} as lost, which no restore has taken` };
      const isHandedBack = write.device === device && (write.refusal !== undefined || mayBeCancelled(write));
      // A kill may come between showing a write and storing it.
      const isUnstored = write.device === device && write.outcome !== 'accepted';
      // A spoke that accepts a loss keeps its history.
      if (isListed || stored.has(number) || isHandedBack || isUnstored || isAtSpoke) continue;
      if (screens.some((screen) => screen.device === device && screen.receipts.has(number)))
        yield { kind: 'silent loss', text: `${device} has shown write ${number}, and does not list it as lost` };
    }
  }
}
