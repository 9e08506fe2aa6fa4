/** The types in which an inspection shows who still uses deprecated fields. */
import type { Deprecation, UseTally } from '../../resolvers/inspection.ts';
import type { Builder } from '../builder/builder.ts';

export function deprecationType(builder: Builder) {
  const kind = builder.enumType('InspectedUseKind', {
    description: 'What an operation does with a field.',
    values: {
      READ: { description: 'It selects the field.' },
      FILTERED: { description: 'It filters, sorts or groups by the field.' },
      WRITTEN: { description: 'It sets, changes or removes the field.' },
    },
  });
  const text = (description: string) => ({ nullable: true, description }) as const;
  const tally = builder.objectRef<UseTally>('InspectedUse').implement({
    description: 'The requests that have used a deprecated field in one way.',
    fields: (t) => ({
      kind: t.expose('kind', { type: kind, description: 'How they have used it.' }),
      count: t.exposeFloat('count', { description: 'Their number. A subscription counts when it starts.' }),
      lastAt: t.expose('lastAtMilliseconds', { type: 'DateTime', description: 'The time of the last.' }),
      operation: t.exposeString('operation', text('The name of their operation; null in a total.')),
      client: t.exposeString('client', text('Their header `apollographql-client-name`, `a device` or `an adapter`.')),
      version: t.exposeString('version', text('Their header `apollographql-client-version`.')),
    }),
  });
  return builder.objectRef<Deprecation>('InspectedDeprecation').implement({
    description: 'A deprecated field, or the former name of a renamed one.',
    fields: (t) => ({
      collection: t.exposeString('collection', { description: 'The name of the collection.' }),
      path: t.exposeString('path', { description: 'The keypath of the field.' }),
      reason: t.exposeString('reason', { description: 'What clients should use instead.' }),
      since: t.expose('sinceMilliseconds', { type: 'DateTime', description: 'When the site began to count its uses.' }),
      totals: t.expose('totals', { type: [tally], description: 'One for each kind of use that there was.' }),
      users: t.expose('users', {
        type: [tally],
        description: 'By operation and client: the latest 20, the latest first.',
      }),
    }),
  });
}
