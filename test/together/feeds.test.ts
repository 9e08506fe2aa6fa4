/** Feeds under rules that follow references. */
import { expect, it } from 'vitest';
import { defineCollections, feed, type SinkEvent, signedIn } from '../../definitions/language.ts';
import { openSite, user } from '../server/sinks/site.ts';
import { collections, found } from './site.ts';

const sinks = { history: feed({ collections: ['teams', 'tasks'], before: true, read: signedIn }) };

it.each(['MERGE', 'INSERT_DEFAULT_IF_ABSENT'])(
  'whoever creates the id of a removed team by %s reads none of its events',
  async (strategy) => {
    const site = await openSite(defineCollections(collections, { sinks }));
    const [ann, eve] = [await user('ann'), await user('eve')];
    const pulled = async (headers: typeof ann) => {
      const lines = (await (await fetch(`${site.url}/events/history`, { headers })).text()).split('\n');
      const events: SinkEvent[] = lines.flatMap((line) => (line === '' ? [] : JSON.parse(line)));
      return events.flatMap(({ changes }) => changes.map(({ kind, id }) => `${kind} ${id}`));
    };
    const task = (id: string) => `upsertTask(task: { _id: "${id}", team: "red", title: "t" }) { __typename }`;
    await site.run(`mutation { ${found('red', strategy)} ${task('secret')} }`, ann);
    await site.run('mutation { removeTask(id: "secret") { ids } }', ann);
    expect(await pulled(ann)).toEqual(['created red', 'created secret', 'removed secret']);

    await site.run('mutation { removeTeam(id: "red") { ids } }', ann);
    await site.run(`mutation { ${found('red', strategy)} }`, eve);
    await site.run(`mutation { ${task('own')} }`, eve);

    expect(await pulled(eve)).toEqual(['created red', 'created own']);
  },
);
