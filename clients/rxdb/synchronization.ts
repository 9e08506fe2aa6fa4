/** One step of the replication: sends the edits of the app, and stores what the server has, until nothing is left. */
import type { Placeholders } from './placeholders.ts';
import type { Receiving } from './receiving.ts';
import type { Sending } from './sending.ts';

export interface Step {
  readonly sending: Sending;
  readonly receiving: Receiving;
  readonly placeholders: Placeholders;
  isPaused(): boolean;
}

/** @throws if something is left to do: call it again later */
export async function synchronize({ sending, receiving, placeholders, isPaused }: Step): Promise<void> {
  await sending.findEdits();
  placeholders.foundEdits();
  placeholders.setReady(true);
  const isBusy = () => {
    placeholders.serveOwner();
    return placeholders.hasTurn || placeholders.isBusy;
  };
  try {
    while (!isPaused()) {
      const offer = placeholders.takeTurn();
      if (offer !== undefined) {
        const sent = sending.send(offer.turn);
        sent.then(offer.end, () => offer.end(undefined));
        await sent;
      } else if (isBusy()) {
        await receiving.until(() => {
          if (receiving.lacksUser && !placeholders.hasTurn) receiving.check();
          return placeholders.hasTurn || !isBusy();
        });
      } else {
        if (placeholders.isEmpty) await sending.noteAllSent();
        if (!(await receiving.catchUp(isBusy))) continue;
        if (placeholders.isEmpty) return;
        // The server's changes do not wait for a deferred document.
        await receiving.until(() => {
          receiving.check();
          return isBusy() || placeholders.isEmpty;
        });
      }
    }
  } finally {
    placeholders.setReady(false);
  }
}
