/** The types in which an inspection shows failed and denied requests. */
import type { Denial, FailedRequest, ReplicaFailures } from '../../resolvers/inspection.ts';
import type { Builder } from '../builder/builder.ts';

const optional = (description: string) => ({ nullable: true, description }) as const;

export function failuresType(builder: Builder) {
  const denial = denialType(builder);
  const request = builder.objectRef<FailedRequest>('InspectedFailure').implement({
    description: 'Requests of one sender that have failed in the same way. It has names, and none of their values.',
    fields: (t) => ({
      count: t.exposeFloat('count', { description: 'Their number.' }),
      firstAt: t.expose('firstAtMilliseconds', { type: 'DateTime', description: 'The time of the first.' }),
      lastAt: t.expose('lastAtMilliseconds', { type: 'DateTime', description: 'The time of the last.' }),
      subject: t.exposeString('subject', optional('Null for the admin, and without a valid token.')),
      roles: t.exposeStringList('roles', { description: 'The first roles of the token.' }),
      isAdmin: t.exposeBoolean('isAdmin', { description: 'Whether the sender has shown the admin secret.' }),
      address: t.exposeString('address', optional('The IP address of an anonymous sender.')),
      code: t.exposeString('code', optional('Of the first error; null for a denial that gave its client no error.')),
      route: t.exposeString('route', optional('Where it failed, if no operation had begun: `POST /attachments`.')),
      kind: t.exposeString('kind', optional('`query`, `mutation` or `subscription`.')),
      operation: t.exposeString('operation', optional('The name of the operation.')),
      fields: t.exposeStringList('fields', { description: 'Its first root fields.' }),
      collection: t.exposeString('collection', optional('That of the denial, or the first defined one that it names.')),
      denial: t.expose('denial', { type: denial, ...optional('Null unless access rules have refused it.') }),
    }),
  });
  return builder.objectRef<ReplicaFailures>('InspectedFailures').implement({
    description: 'The failed and denied requests at one replica within a day, since it started.',
    fields: (t) => ({
      replica: t.exposeID('replica', { description: 'As `Replica.id`.' }),
      requests: t.expose('requests', {
        type: [request],
        ...optional('The latest first; null if it has not answered.'),
      }),
    }),
  });
}

function denialType(builder: Builder) {
  const rule = builder.objectRef<Denial['rules'][number]>('InspectedDenialRule').implement({
    description: 'A rule that did not allow an action.',
    fields: (t) => ({
      name: t.exposeString('name', { description: 'Its place in the definition, such as `access.update.1`.' }),
      text: t.exposeString('text', optional('The rule in words.')),
      problem: t.exposeString('problem', { description: 'What it needs, and did not get.' }),
    }),
  });
  return builder.objectRef<Denial>('InspectedDenial').implement({
    description: 'What the access rules have refused.',
    fields: (t) => ({
      action: t.exposeString('action', { description: '`read`, `create`, `update` or `remove`.' }),
      field: t.exposeString('field', optional('Given if the rules are those of a field.')),
      rules: t.expose('rules', { type: [rule], description: 'The first ones; empty if the action has no rule.' }),
    }),
  });
}
