/** The whole backend: the data, who may do what, and the custom fields. */
import { createHash } from 'node:crypto';
import { GraphQLError } from 'graphql';
import {
  attachment,
  boolean,
  claim,
  collection,
  counter,
  dateTime,
  defineCollections,
  enumeration,
  int,
  reference,
  type SiteOptions,
  signedIn,
  string,
} from 'tideline';
import { resolvers } from './resolvers.ts';

const member = { memberships: { some: { userId: { eq: claim('sub') } } } };
export const ofMyCompany = { company: { is: member } };
export const ofMyJob = { job: { is: ofMyCompany } };

const name = string({ required: true, minLength: 1, maxLength: 200 });
const parent = { required: true, onRemove: 'removeDependents' } as const;
const author = reference('users', { onCreate: claim('sub') });
// The phone's time: the server may hear of a row hours later.
const madeAt = dateTime({ required: true });

export const collections = {
  companies: collection('Company', { name }, { access: { read: signedIn(member) } }),
  users: collection('User', { name }, { access: { read: signedIn({ memberships: { some: ofMyCompany } }) } }),
  memberships: collection(
    'Membership',
    {
      company: reference('companies', { ...parent, reverse: 'memberships' }),
      user: reference('users', { ...parent, reverse: 'memberships' }),
    },
    { access: { read: signedIn(ofMyCompany) } },
  ),
  // The `_id` is the hash of an access code.
  codes: collection('Code', { user: reference('users', parent) }, { api: false }),
  jobs: collection(
    'Job',
    {
      company: reference('companies', parent),
      title: name,
      address: name,
      contact: string({ maxLength: 200 }),
      notes: string({ maxLength: 5000 }),
      status: enumeration('Status', ['OPEN', 'DONE'], { default: 'OPEN' }),
    },
    // Only `completeJob` sets the status.
    { access: { read: signedIn(ofMyCompany), update: signedIn(ofMyCompany, { only: { set: ['contact', 'notes'] } }) } },
  ),
  checks: collection(
    'Check',
    {
      job: reference('jobs', { ...parent, reverse: 'checks' }),
      label: name,
      isDone: boolean({ default: false }),
      madeAt,
    },
    {
      access: {
        read: signedIn(ofMyJob),
        create: signedIn(ofMyJob),
        update: signedIn(ofMyJob, { only: { set: ['isDone'] } }),
      },
    },
  ),
  photos: collection(
    'Photo',
    { job: reference('jobs', parent), file: attachment({ required: true }), madeAt },
    { access: { read: signedIn(ofMyJob), create: signedIn(ofMyJob), remove: signedIn(ofMyJob) } },
  ),
  parts: collection(
    'Part',
    { company: reference('companies', parent), name, stock: counter() },
    {
      access: { read: signedIn(ofMyCompany), update: signedIn(ofMyCompany, { only: { increment: ['stock'] } }) },
      beforeCommit({ before, after }) {
        const known = before?.stock ?? 0;
        if (after === undefined || after.stock >= Math.min(0, known)) return undefined;
        return { code: 'OUT_OF_STOCK', message: `“${after.name}” is out of stock.` };
      },
    },
  ),
  lines: collection(
    'Line',
    {
      job: reference('jobs', { ...parent, reverse: 'lines' }),
      part: reference('parts', { required: true, mustExist: true }),
      // A returned part is a negative line, so the lines always add up to the change of the stock.
      quantity: int({ required: true }),
      madeAt,
    },
    { access: { read: signedIn(ofMyJob), create: signedIn(ofMyJob) } },
  ),
  messages: collection(
    'Message',
    {
      job: reference('jobs', { ...parent, reverse: 'messages' }),
      text: string({ required: true, maxLength: 2000 }),
      author,
      madeAt,
    },
    { indexes: [['job', 'madeAt']], access: { read: signedIn(ofMyJob), create: signedIn(ofMyJob) } },
  ),
};

export type Collections = typeof collections;

/** A code is long and random, so unlike a password it needs no salt and no slow hash. */
export const hashOf = (code: string) => createHash('sha256').update(code).digest('hex');

const refusal = (code: string, message: string) => new GraphQLError(message, { extensions: { code } });

export const extend: SiteOptions<Collections>['extend'] = (builder, tools) => {
  const { asAdmin, issueToken, reader, shared, transaction } = tools;
  builder.objectField('Message', 'isMine', (t) => t.boolean({ resolve: shared(resolvers.Message.isMine) }));
  builder.mutationFields((t) => ({
    signIn: t.string({
      args: { code: t.arg.string({ required: true }) },
      extensions: { cost: 10_000 },
      resolve(_, { code }, context) {
        const user = reader(asAdmin(context)).get('codes', hashOf(code))?.user;
        if (!user) throw refusal('WRONG_CODE', 'This access code is not known.');
        return issueToken({ sub: user }, { expiresInSeconds: 30 * 24 * 60 * 60 });
      },
    }),
    completeJob: t.field({
      type: 'Job',
      args: { id: t.arg.id({ required: true }) },
      async resolve(_, { id }, context) {
        // It reads as the caller, so a job of another company is not found.
        const { get, find } = reader(context);
        if (!get('jobs', id)) throw refusal('NO_SUCH_JOB', 'This job no longer exists.');
        const [open] = await find('checks', { where: { jobId: { eq: id }, isDone: { eq: false } }, first: 1 });
        if (open) throw refusal('OPEN_CHECKS', `“${open.label}” is not checked yet.`);
        return transaction(asAdmin(context), ({ update }) => update('jobs', id, { set: { status: 'DONE' } }));
      },
    }),
  }));
};

export default defineCollections(collections, {
  api: { generic: false, nonNull: true },
  history: { days: 30 },
  extend,
});
