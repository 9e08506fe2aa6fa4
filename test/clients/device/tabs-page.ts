/** A page that watches the votes of a card. The test calls `app` in it. */
import { createClient, indexedDbStorage } from '../../../clients/client/client.ts';
import { allVotes, appOptions, customVote, votesIn } from './site-app.ts';

const { url = '', token, card = '' } = Object.fromEntries(new URLSearchParams(location.search));
const client = createClient({ ...appOptions, url, accessToken: () => token, storage: indexedDbStorage(card) });
const shown: unknown[] = [];
client.watch(allVotes, {}, ({ data, errors }) => {
  const votes = errors ?? votesIn(data)?.[card];
  // The first load ends with the same data from another source.
  if (votes !== shown.at(-1)) shown.push(votes);
});

const app = {
  client,
  shown,
  vote: (weight: number, kind = 'yes') => client.execute(customVote, { card, weight, kind }),
};

export type App = typeof app;

Object.assign(globalThis, { app });
