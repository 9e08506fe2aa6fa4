import { describeDifferences } from './differential.ts';
import { pagingStory, returningStory, shoutingStory, storyOf, troubleStories } from './story.ts';

const packages = { '3.14': 'apollo-client-3', '4.0': 'apollo-client-4', newest: '@apollo/client' };

export function describeApollo(version: keyof typeof packages): void {
  describeDifferences(`Apollo ${version}`, {
    app: 'apollo-app.ts',
    alias: { '@apollo/client': packages[version] },
    shapesByView: {
      list: 'list',
      loud: 'list',
      quoted: 'list',
      one: 'one',
      suspending: 'list',
      byPolicy: 'pages',
      byAlias: 'pages',
      byKey: 'pages',
    },
    keepsGuesses: true,
    seeds: 1,
    stories: {
      'pages by a field policy': pagingStory('byPolicy', 'cache-first'),
      'pages by a key': pagingStory('byKey', 'network-only'),
      'new rows with a value of the server': shoutingStory('cache-first'),
      'loses the error of a refetch with the next write': storyOf(
        'mount loud network-only, cut, refetch loud, own vote 10',
      ),
      'gives a suspending hook the answer that comes before its first effect': storyOf(
        `mount suspending cache-first, mount quoted cache-first, unmount suspending, other add 11,
        mount suspending cache-and-network`,
      ),
      'views that come back': returningStory('cache-first'),
      ...(version !== '4.0' && troubleStories('cache-first')),
    },
    policies: ['cache-first', 'cache-first', 'cache-and-network', 'network-only', 'no-cache'],
  });
}
