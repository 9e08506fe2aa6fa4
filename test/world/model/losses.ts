/** lost-rows.md: after a restore, a device "lists what the site has lost". The receipts stand for all rows. */
import type { Fault, Receipts } from './journal.ts';
import { type Past, undosOf } from './past.ts';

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
      // A device's own write shows before it is confirmed. A spoke that accepts a loss keeps its history.
      if (isListed || stored.has(number) || write.device === device || isAtSpoke) continue;
      if (screens.some((screen) => screen.device === device && screen.receipts.has(number)))
        yield { kind: 'silent loss', text: `${device} has shown write ${number}, and does not list it as lost` };
    }
  }
}
