/** Adds unique keys at linked sites to the schema: their deciders, the hand-over, and duplicates. */
import { jsonFromValue } from '../../replica/values/json.ts';
import { hubSite, type Part } from '../../resolvers/constraints/deciders.ts';
import * as deciders from '../../resolvers/deciders.ts';
import type { Duplicate } from '../../resolvers/link-status.ts';
import type { Builder } from '../builder/builder.ts';

export function addDeciders(builder: Builder): void {
  const decider = builder.objectRef<Part>('UniqueKeyDecider').implement({
    description: 'The site that decides the values of a unique key or sequence which the scope of a spoke fixes.',
    fields: (t) => ({
      collection: t.exposeString('collection', { description: 'The collection of the key.' }),
      fields: t.exposeStringList('fields', { description: 'The fields of the key.' }),
      fixed: t.field({
        type: 'JSON',
        description: 'The fixed values, by field.',
        resolve: ({ fixed }) => jsonFromValue(Object.fromEntries(fixed)),
      }),
      spoke: t.string({
        nullable: true,
        description: 'The spoke that decides; null for the hub.',
        resolve: ({ site }) => (site === hubSite ? null : site),
      }),
      isHandingOver: t.boolean({
        description: 'Whether the hub waits for that spoke to let go.',
        resolve: ({ next }) => next !== null,
      }),
      candidates: t.exposeStringList('spokes', { description: 'The spokes whose scopes fix these values.' }),
    }),
  });

  const duplicate = builder.objectRef<Duplicate>('UniqueKeyDuplicate').implement({
    description: 'A conflict between documents that have the same values in a unique key or sequence.',
    fields: (t) => ({
      collection: t.exposeString('collection', { description: 'The collection of the key.' }),
      fields: t.exposeStringList('fields', { description: 'The fields of the key.' }),
      ids: t.exposeIDList('ids', { description: 'The first of the documents. Change or remove all but one.' }),
    }),
  });

  builder.objectFields('Replica', (t) => ({
    deciders: t.field({
      type: [decider],
      nullable: true,
      description: 'The hub decides all values that it does not list. A spoke lists what it decides. Admin only.',
      resolve: deciders.deciders,
    }),
    duplicates: t.field({
      type: [duplicate],
      nullable: true,
      description: 'The first duplicates among the documents of this site. Admin only.',
      resolve: deciders.duplicates,
    }),
  }));

  builder.mutationFields((t) => ({
    handOverKeys: t.int({
      description:
        'At a hub: lets another site decide the unique keys and sequences of a site, as far as its scope fixes them. Returns their number. It is no part of the transaction of its operation. Admin only.',
      args: {
        from: t.arg.string({ description: 'The spoke that decides them; null for the hub.' }),
        to: t.arg.string({ description: 'The spoke that shall decide them; null for the hub.' }),
        force: t.arg.boolean({
          required: true,
          defaultValue: false,
          description: 'Does not wait until the spoke has let go. What it gives meanwhile may be a duplicate.',
        }),
      },
      resolve: deciders.handOverKeys,
    }),
  }));
}
