import { describe } from 'vitest';
import { describeDifferences } from './differential.ts';
import {
  absentGrowingStories,
  growingStory,
  pagingStory,
  returningStory,
  shoutingStory,
  troubleStories,
} from './story.ts';
import type { UrqlOptions } from './urql-app.ts';

const lowest = { urql: 'urql-4', '@urql/core': 'urql-core-5' };

const apps: readonly (UrqlOptions & { readonly alias?: typeof lowest })[] = [
  { cache: 'replaced', suspense: false },
  { cache: 'replaced', suspense: true, alias: lowest },
  { cache: 'document', suspense: true },
  { cache: 'document', suspense: false, alias: lowest },
  { cache: 'normalized', suspense: false },
  { cache: 'normalized', suspense: true, alias: lowest },
];

describe('caches, pages and policies', () => {
  for (const { cache, suspense, alias } of apps) {
    describeDifferences(`the ${alias ? 'lowest' : 'newest'} urql, ${cache} cache, suspense ${suspense}`, {
      app: 'urql-app.ts',
      alias,
      seeds: 1,
      stories: {
        'leaves no gap between pages': pagingStory(cache === 'normalized' ? 'merged' : 'stacked', 'cache-first'),
        ...(cache === 'normalized' && { 'keeps the rows of a first page': growingStory('merged', 'cache-first') }),
        ...(cache === 'normalized' && absentGrowingStories('merged')),
        'new rows with a value of the server': shoutingStory('cache-first'),
        'comes back to a query, which is then live': returningStory('cache-first'),
        ...(alias === undefined && troubleStories('cache-first')),
      },
      options: () => ({ cache, suspense }),
      shapesByView: {
        list: 'list',
        loud: 'list',
        quoted: 'list',
        one: 'one',
        ...(cache === 'normalized' ? { merged: 'pages' } : { growing: 'pages', stacked: 'pages' }),
      },
      policies: ['cache-first', 'cache-first', 'cache-and-network', 'network-only'],
    });
  }
});
