/** The scopes and operations of an app for site-collections.ts. Browsers load this file, too. */
import type { ClientOptions } from '../../../clients/client/api/types.ts';

export const appOptions: Pick<ClientOptions, 'sync' | 'optimistic'> = {
  sync: [{ collection: 'cards' }, { collection: 'ballots' }],
  optimistic: {
    vote({ card, weight, kind }, { update, upsert }) {
      update('cards', String(card), { increment: { votes: Number(weight) } });
      upsert('receipts', { card, weight, kind });
      return upsert('ballots', { card, weight, kind });
    },
  },
};

export const vote = `mutation ($card: ID!, $weight: Float! = 1, $kind: String! = "yes") {
  updateCard(id: $card, increment: { votes: $weight }) { card { votes } }
  upsertReceipt(receipt: { card: $card, weight: $weight, kind: $kind }) { __typename }
  upsertBallot(ballot: { card: $card, weight: $weight, kind: $kind }) { ballot { _id } }
}`;

export const customVote = `mutation ($card: ID!, $weight: Float! = 1, $kind: String! = "yes") {
  vote(card: $card, weight: $weight, kind: $kind) { _id }
}`;

export const upsertCard = 'mutation ($card: CardInput!) { upsertCard(card: $card) { card { _id } } }';

export const allVotes = '{ cards { nodes { _id votes } } }';

/** The votes by card, from the data of `allVotes`. */
export function votesIn(data: unknown): Readonly<Record<string, number>> | undefined {
  const nodes: readonly { _id: string; votes: number }[] | undefined = Object(data).cards?.nodes;
  return nodes && Object.fromEntries(nodes.map(({ _id, votes }) => [_id, votes]));
}
