/** Sets with indexes and without, against plain arrays. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { checkDefinitions } from '../../../definitions/check.ts';
import { collection, id, setOf, string } from '../../../definitions/language.ts';
import { upsert as upsertAsIs } from '../../replica/replicas.ts';
import { scaled } from '../../seed.ts';
import { idsAt, openApi } from '../api.ts';

const definitions = checkDefinitions({
  plains: collection('Plain', { team: id(), labels: setOf(string()) }),
  indexeds: collection(
    'Indexed',
    { team: id(), labels: setOf(string(), { index: true }) },
    { indexes: [['team', 'labels']] },
  ),
});
const collections = [
  ['plains', 'Plain'],
  ['indexeds', 'Indexed'],
] as const;

const members = ['', 'a', 'ab'];
const step = fc.record({
  _id: fc.constantFrom('p', 'q', 'r'),
  kind: fc.constantFrom('add', 'discard', 'set', 'upsert', 'list', 'text'),
  labels: fc.array(fc.constantFrom(...members), { maxLength: 3 }),
  sought: fc.constantFrom(...members),
});

it('L21: filters and groups of a set equal those of its members, live too, whatever is indexed', async () => {
  await using api = await openApi(definitions);
  const model = new Map<string, ReadonlySet<string>>();
  const texts = new Set<string>();
  const groupsQuery = (name: string) => `{ ${name}Aggregate(groupBy: [labels]) { groups { key { labels } count } } }`;
  const having = (holds: (set: ReadonlySet<string>) => boolean) =>
    [...model].flatMap(([_id, set]) => (holds(set) ? _id : [])).sort();
  const groupsOf = () =>
    [null, ...members]
      .map((labels) => ({
        key: { labels },
        count: having((set) => (labels === null ? set.size === 0 : set.has(labels))).length,
      }))
      .filter(({ count }) => count > 0);
  await using live = await api.subscribe(`subscription ${groupsQuery('indexeds')}`);
  await live.next();

  for (const { _id, kind: wanted, labels, sought } of await fc.sample(step, { numRuns: scaled(40) })) {
    const former = model.get(_id);
    // A text in the place of the set has no members to change.
    const kind = (former === undefined || texts.has(_id)) && wanted !== 'list' ? 'upsert' : wanted;
    texts[kind === 'text' ? 'add' : 'delete'](_id);
    const given = `labels: ${JSON.stringify(labels)}`;
    const groupsBefore = groupsOf();
    for (const [name, type] of collections) {
      const field = type.toLowerCase();
      const upsert = `upsert${type}(${field}: { _id: "${_id}", team: "t", ${given} }) { __typename }`;
      if (kind === 'list') await upsertAsIs(api, name, { _id, team: 't', labels });
      else if (kind === 'text') await upsertAsIs(api, name, { _id, labels: 'ab' });
      else
        await api.run(
          `mutation { ${kind === 'upsert' ? upsert : `update${type}(id: "${_id}", ${kind}: { ${given} }) { __typename }`} }`,
        );
    }
    const kept = [...(former ?? [])].filter(
      (member) => kind === 'add' || (kind === 'discard' && !labels.includes(member)),
    );
    model.set(_id, new Set(kind === 'discard' || kind === 'text' ? kept : [...kept, ...labels]));

    const groups = groupsOf();
    if (JSON.stringify(groups) !== JSON.stringify(groupsBefore))
      expect(await live.next()).toEqual({ indexedsAggregate: { groups } });
    const has = `labels: { contains: "${sought}" }`;
    for (const [name] of collections) {
      const found = async (where: string) =>
        idsAt(await api.run(`{ ${name}(where: { ${where} }) { nodes { _id } } }`), `${name}.nodes`);
      expect(await api.run(groupsQuery(name))).toEqual({ [`${name}Aggregate`]: { groups } });
      expect(await found(has)).toBe(having((set) => set.has(sought)).join(''));
      expect(await found(`team: { eq: "t" }, ${has}`)).toBe(having((set) => set.has(sought)).join(''));
      expect(await found(`not: { ${has} }`)).toBe(having((set) => !set.has(sought)).join(''));
    }
  }
});
