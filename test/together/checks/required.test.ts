/** C60, D12. Checks in a collection with required fields, whose typed queries leave out incomplete documents. */

import { beforeEach, expect, it } from 'vitest';
import { transactionLimits } from '../../../common/limits/transactions.ts';
import { collection, defineCollections, int, string } from '../../../definitions/language.ts';
import { forgetShapes } from '../../server/upgrades/shapeless-site.ts';
import { openWorld, settled } from '../../world/present.ts';
import { openHotel, refusal, write } from './hotel.ts';

beforeEach(openWorld);

const capacity = transactionLimits.hashedNearMatches + 10;

const ticketsWith = (row: ReturnType<typeof int | typeof string>) =>
  defineCollections(
    { tickets: collection('Ticket', { show: string({ index: true }), row, note: string() }) },
    {
      typeDefs: 'extend type Mutation { buy: Ticket }',
      resolvers: {
        Mutation: {
          buy(_, __, { count, upsert }) {
            if (count('tickets', { where: { show: { eq: 'Aida' } } }) >= capacity) throw refusal('SOLD_OUT');
            return upsert('tickets', { show: 'Aida', row: 1 });
          },
        },
      },
    },
  );

/** One seat is left. @param odd the fields of a further ticket, from a time when rows were optional texts */
async function openTheatre(odd: string) {
  const site = await openHotel({ collections: ticketsWith(string()) });
  await write(site.at(0), `upsertTicket(ticket: { _id: "odd", show: "Aida", ${odd} }) { __typename }`);
  await forgetShapes(site.at(0).tideline.replica);
  await site.deploy({ collections: ticketsWith(int({ required: true })) });
  const tickets = Array.from({ length: capacity - 1 }, (_, n) => `{ _id: "${n}", show: "Aida", row: 1 }`);
  await write(site.at(0), `upsertTickets(documents: [${tickets}]) { __typename }`);
  await settled();
  return site;
}

it.each([
  ['', 'updateTicket(id: "7", set: { note: "aisle" })', 'ok'],
  ['', 'updateTicket(id: "odd", set: { row: 2 })', 'SOLD_OUT'],
  ['row: "B"', 'updateTicket(id: "odd", set: { row: 2 })', 'SOLD_OUT'],
])('beside an incomplete ticket {%s}, a count that races with %s gives %s', async (odd, rival, outcome) => {
  const site = await openTheatre(odd);
  const position = () => site.redis.redis.head()?.position ?? 0;
  const before = position();
  Object.assign(site.at(1).link.conditions, { latency: [900, 900], messageDelay: [900, 900] });

  const late = write(site.at(1), 'buy { __typename }');
  expect(await write(site.at(0), `${rival} { __typename }`)).toBe('ok');

  expect(await late).toBe(outcome);
  // The purchase has gone to the log once: it has counted at once, or was void and then refused.
  expect(position() - before).toBe(2);
});
