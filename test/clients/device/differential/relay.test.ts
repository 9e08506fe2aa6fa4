import { afterAll, beforeAll, describe } from 'vitest';
import type { Artefacts } from '../../relay-artefacts.ts';
import { describeDifferences } from './differential.ts';
import { compileOperations } from './relay-operations.ts';
import { growingStory, pagingStory, returningStory, shoutingStory, storyOf, troubleStories } from './story.ts';

let artefacts: Artefacts;
beforeAll(async () => {
  artefacts = await compileOperations();
});
afterAll(() => artefacts[Symbol.asyncDispose]());

const lowest = { 'react-relay': 'react-relay-16', 'relay-runtime': 'relay-runtime-16' };

const apps = [{ isStrict: true }, { isStrict: false }, { isStrict: false, alias: lowest }];

describe('optimistic updates, updaters and policies', () => {
  for (const { isStrict, alias } of apps) {
    describeDifferences(`the ${alias ? 'lowest' : 'newest'} Relay, StrictMode ${isStrict}`, {
      app: 'relay-app.ts',
      alias,
      keepsGuesses: true,
      seeds: 1,
      stories: isStrict
        ? {
            'keeps earlier pages live': pagingStory('backward', 'store-or-network'),
            'keeps the rows of a last page': growingStory('backward', 'store-or-network'),
            'keeps a refetched list short during a mutation': storyOf(
              'mount forward store-or-network, more forward, refetch forward, own vote 5',
            ),
          }
        : {
            'shows each write once in a paged connection': pagingStory('forward', 'store-or-network'),
            'keeps the rows of a first page': growingStory('forward', 'store-or-network'),
            'new rows with a value of the server': shoutingStory('store-or-network'),
            'keeps a new row while the later pages move at the server': storyOf(
              `mount forward store-or-network, more forward, more forward, unmount forward, other add 12,
              mount quoted store-or-network, cut, other add 13, mount forward store-or-network, heal, own add 14`,
            ),
            'comes back to what the store has': returningStory('store-or-network'),
            ...(alias === undefined && troubleStories('store-or-network')),
          },
      options: () => ({ compiled: artefacts.all, isStrict }),
      shapesByView: {
        list: 'list',
        loud: 'list',
        quoted: 'list',
        one: 'one',
        preloaded: 'list',
        forward: 'pages',
        backward: 'pages',
      },
      // Under StrictMode, plain Relay repeats a lazy `network-only` query without end.
      policies: [
        'store-or-network',
        'store-or-network',
        'store-and-network',
        isStrict ? 'store-and-network' : 'network-only',
      ],
    });
  }
});
