/** Adds to the schema what the admin may know of access control: the rules in words, and ended sessions. */
import * as access from '../../resolvers/access.ts';
import type { Builder } from '../builder/builder.ts';

export function addAccess(builder: Builder): void {
  builder.objectType('AccessRule', {
    description: 'One rule of the definitions, in words.',
    fields: (t) => ({
      name: t.exposeString('name', { description: 'Its place in the definition, such as `access.update.1`.' }),
      action: t.exposeString('action', {
        description: '`read`, `create`, `update`, `remove` or `history`; for a field, `read` or `write`.',
      }),
      field: t.exposeString('field', { nullable: true, description: 'Null for a rule of whole documents.' }),
      users: t.exposeString('users', { description: 'To whom it applies, such as `signed in` or `role editor`.' }),
      conditions: t.exposeStringList('conditions', { description: 'What else must hold.' }),
    }),
  });

  builder.objectType('CollectionAccessRules', {
    description: 'The rules of one collection.',
    fields: (t) => ({
      name: t.exposeString('name', { nullable: true, description: 'Null for all collections without a definition.' }),
      rules: t.expose('rules', { type: ['AccessRule'], description: 'An action without one is for the admin.' }),
    }),
  });

  builder.objectType('AccessRules', {
    description: 'The access rules of the definitions.',
    fields: (t) => ({
      roles: t.exposeStringList('roles', { description: 'The roles that rules name.' }),
      claims: t.exposeStringList('claims', { description: 'The claims that rules compare.' }),
      collections: t.expose('collections', {
        type: ['CollectionAccessRules'],
        description: 'In the order of the definitions.',
      }),
      exposure: t.field({
        type: 'JSON',
        description: 'The rules, the sinks and the guarded fields that the site remembers, for `tideline check`.',
        resolve: access.exposure,
      }),
    }),
  });

  builder.objectType('EndedSessions', {
    description: 'A subject for which `endSessions` was called.',
    fields: (t) => ({
      subject: t.exposeID('subject', { description: 'The `sub` of its tokens.' }),
      endedAt: t.expose('endedAt', { type: 'DateTime', description: 'Tokens issued until then are refused.' }),
    }),
  });

  builder.objectFields('Replica', (t) => ({
    accessRules: t.field({
      type: 'AccessRules',
      nullable: true,
      description: 'The rules with which this replica was started. Admin only.',
      resolve: access.accessRules,
    }),
    endedSessions: t.field({
      type: ['EndedSessions'],
      nullable: true,
      description: 'The subjects whose sessions were ended, the latest first. Admin only.',
      args: { first: t.arg.int({ required: true, defaultValue: 100, description: 'The most to list.' }) },
      resolve: access.endedSessions,
    }),
  }));
}
