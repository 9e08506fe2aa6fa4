/** The data, and who may do what. */
import {
  attachment,
  boolean,
  claim,
  collection,
  counter,
  dateTime,
  enumeration,
  int,
  reference,
  signedIn,
  string,
} from 'tideline';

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
