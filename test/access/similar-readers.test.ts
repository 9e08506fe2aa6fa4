/** Two users have live queries that differ only in the ids which a rule has found behind a reference. */
import { expect, it } from 'vitest';
import { GuardedReplica } from '../../access/live/guarded-replica.ts';
import { rightsByRules } from '../../access/rules.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import { boolean, claim, collection, reference, signedIn, string } from '../../definitions/language.ts';
import { LiveQueries } from '../../replica/query/live/live-queries.ts';
import { objectFromJson } from '../../replica/values/json.ts';
import { Site, SiteReplica, settleAll } from '../replica/query/site.ts';
import { replicaOf } from '../resolvers/state-replica.ts';
import { person } from './rights.ts';

/** No index finds the public notes, so a search would read all. */
const read = [signedIn({ project: { is: { owner: { eq: claim('sub') } } } }), signedIn({ isPublic: { eq: true } })];
const definitions = checkDefinitions({
  notes: collection(
    'Note',
    { isPublic: boolean(), project: reference('projects', { index: true }) },
    { access: { read } },
  ),
  projects: collection('Project', { owner: string() }),
});

it('a user who gains a project reads its notes, and not those of another user', () => {
  const site = new Site();
  const replica = new SiteReplica(site, 'a.aaaaaaaa', { indexes: definitions.indexes });
  const { state } = replica;
  const readNotes: string[] = [];
  const select = state.durable.select.bind(state.durable);
  const live = new LiveQueries(state.durable);
  state.watch({ changed: (changes) => live.apply(changes) });
  const upsert = (name: string, id: string, fields: object) => {
    replica.write((view) => view.upsert(name, id, objectFromJson(fields, 'document'), 'MERGE', () => false));
    settleAll(site, [replica]);
  };
  for (const project of ['bob', 'ann', 'cay', 'nobody']) {
    upsert('projects', project, { owner: project });
    upsert('notes', `of ${project}`, { project });
  }
  const inserted: string[] = [];
  for (const user of ['bob', 'ann', 'cay']) {
    new GuardedReplica(replicaOf(state, live), rightsByRules(definitions)(person(user))).live(
      { collection: 'notes', filter: undefined, order: [], first: undefined },
      ({ change }) => inserted.push(...change.inserted.map(({ document }) => `${user}: ${document.id}`)),
      (error) => inserted.push(error.message),
    );
  }
  state.durable.select = (name, id, selection) => {
    if (name === 'notes') readNotes.push(id);
    return select(name, id, selection);
  };

  upsert('projects', 'nobody', { owner: 'ann' });

  expect({ inserted, readNotes }).toEqual({ inserted: ['ann: of nobody'], readNotes: ['of nobody'] });
});
