/** first-release.ts with a renamed, a split, two retyped, a required and a tidied field. */
import { collection, defineCollections, int, reference, role, string } from 'tideline';
import { byMembers, byMembersOfJob, companies } from './first-release.ts';

export default defineCollections({
  ...companies,
  jobs: collection(
    'Job',
    {
      company: reference('companies'),
      title: string(),
      remarks: string({ was: 'notes' }),
      contact: string({ deprecated: 'Use first and last.' }),
      first: string(),
      last: string(),
      floor: int(),
      duration: string({ deprecated: 'Use minutes.' }),
      minutes: int(),
      site: string({ required: true }),
      tariff: string({ read: role('office'), write: role('office') }),
    },
    {
      access: byMembers,
      migrate(job) {
        if (job.contact !== null && job.first === null) {
          const [first, last = null] = job.contact.split(' ');
          return { first, last };
        }
        if (typeof job.floor === 'string') return { floor: Number(job.floor) };
        if (job.duration !== null && job.minutes === null) return { minutes: Number(job.duration) };
        if (job.title !== null && job.title !== job.title.trim()) return { title: job.title.trim() };
        return job.site === null ? { site: 'unknown', tariff: 'usual' } : undefined;
      },
    },
  ),
  checks: collection(
    'Check',
    { job: reference('jobs', { onRemove: 'removeDependents' }), text: string(), state: string() },
    { access: byMembersOfJob, migrate: (check) => (check.state === null ? { state: 'open' } : undefined) },
  ),
});
