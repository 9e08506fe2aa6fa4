/** A small app with a custom field, a custom mutation, and things that Ann may not know. */
import { checkDefinitions } from '../../definitions/check.ts';
import * as t from '../../definitions/language.ts';

const access = { read: t.signedIn, create: t.signedIn, update: t.signedIn, remove: t.signedIn };
const boss = t.role('classified-role');

export const jobs = checkDefinitions(
  t.defineCollections(
    {
      jobs: t.collection(
        'Job',
        {
          title: t.string({ required: true, description: 'classified-description' }),
          team: t.string(),
          rank: t.int(),
          hours: t.counter(),
          number: t.sequence(),
          createdAt: t.dateTime({ onCreate: t.now }),
          author: t.string({ onCreate: t.claim('sub') }),
          photo: t.attachment(),
          code: t.string({ read: boss, required: true, default: 'classified-default', pattern: /classified/ }),
          hint: t.string({
            read: t.signedIn({ team: { eq: 'classified-team' } }),
            required: true,
            default: 'classified',
          }),
          audit: t.reference('classifiedAudits'),
          key: t.reference('classifiedKeys'),
        },
        { access },
      ),
      notes: t.collection('Note', { job: t.reference('jobs', { reverse: 'notes', mustExist: true }) }, { access }),
      classifiedAudits: t.collection('ClassifiedAudit', { text: t.string() }, { access: { read: boss } }),
      classifiedKeys: t.collection('ClassifiedKey', { text: t.string() }, { api: false }),
    },
    {
      extend(builder, { transaction, asAdmin }) {
        builder.objectField('Job', 'shout', (field) => field.string({ resolve: ({ title }) => `${title}!` }));
        builder.mutationField('annotate', (field) =>
          field.field({
            type: ['Note'],
            args: { job: field.arg.string({ required: true }) },
            resolve: (_, { job }, context) => [
              transaction(context, ({ upsert }) => upsert('notes', { job })),
              transaction(asAdmin(context), ({ upsert }) => {
                upsert('classifiedKeys', {});
                return upsert('notes', { job });
              }),
            ],
          }),
        );
      },
    },
  ),
);
