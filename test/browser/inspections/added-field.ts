/** The example's definitions, in which a check also has a `remark`. */
import { collection, defineCollections, signedIn, string } from 'tideline';
import { options } from '../../../examples/inspections/collections.ts';
import { collections, ofMyJob } from '../../../examples/inspections/data.ts';

const crew = signedIn(ofMyJob);
const checks = collection(
  'Check',
  { ...collections.checks.fields, remark: string() },
  { access: { read: crew, create: crew, update: signedIn(ofMyJob, { only: { set: ['isDone'] } }) } },
);

const next = { ...collections, checks };

export default defineCollections(next, {
  api: { generic: false, nonNull: true },
  ...options,
});
