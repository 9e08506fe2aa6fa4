/** The example's next definitions: `notes` is renamed, `contact` is split, and a check needs a `kind`. */
import { collection, defineCollections, enumeration, signedIn, string } from 'tideline';
import { options } from '../../../examples/inspections/collections.ts';
import { collections, ofMyCompany, ofMyJob } from '../../../examples/inspections/data.ts';

const { notes: _, ...kept } = collections.jobs.fields;

const jobs = collection(
  'Job',
  {
    ...kept,
    remarks: string({ maxLength: 5000, was: 'notes' }),
    contact: string({ maxLength: 200, deprecated: 'Use contactName and contactPhone.' }),
    contactName: string(),
    contactPhone: string(),
  },
  {
    access: {
      read: signedIn(ofMyCompany),
      update: signedIn(ofMyCompany, { only: { set: ['remarks', 'contact', 'contactName', 'contactPhone'] } }),
    },
    migrate(job) {
      if (job.contact === null || job.contactName !== null) return undefined;
      const [contactName, contactPhone = null] = job.contact.split(', ');
      return { contactName, contactPhone };
    },
  },
);

const checks = collection(
  'Check',
  { ...collections.checks.fields, kind: enumeration('CheckKind', ['SAFETY', 'ROUTINE'], { required: true }) },
  {
    access: {
      read: signedIn(ofMyJob),
      create: signedIn(ofMyJob),
      update: signedIn(ofMyJob, { only: { set: ['isDone'] } }),
    },
    migrate: ({ kind, label }) =>
      kind ? undefined : ({ kind: /safety/i.test(label ?? '') ? 'SAFETY' : 'ROUTINE' } as const),
  },
);

const next = { ...collections, jobs, checks };

// The resolvers stay as they are: they use none of the fields that change.
export default defineCollections(next, {
  api: { nonNull: false },
  ...options,
});
