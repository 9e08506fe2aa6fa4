/** Two companies with their crews, jobs and parts, by collection. */
import { hashOf } from '../collections.ts';
import { sampleUsers } from './sample-users.ts';

const minutesAgo = (minutes: number) => new Date(Date.now() - minutes * 60_000).toISOString();

const jobs = [
  ['boiler', 'north', 'Boiler service', '12 Mill Lane, cellar', 'Caretaker, 555 0100'],
  ['pump', 'north', 'Pump inspection', 'Waterworks, hall 2', 'Control room, 555 0101'],
  ['vents', 'north', 'Ventilation check', '4 Station Road, roof', 'Reception, 555 0102'],
  ['lift', 'south', 'Lift inspection', '80 Harbour Street', 'Porter, 555 0103'],
] as const;

const checklists = {
  boiler: ['Flue is clear', 'Pressure is 1 to 2 bar', 'Safety valve opens'],
  pump: ['Seals are dry', 'Bearings run quietly', 'Coupling is aligned', 'Guard is in place'],
  vents: ['Filters are changed', 'Belt is tight'],
  lift: ['Doors reverse', 'Alarm rings'],
};

const sample = {
  companies: [
    { _id: 'north', name: 'North Heating' },
    { _id: 'south', name: 'South Lifts' },
  ],
  users: sampleUsers.map(({ _id, name }) => ({ _id, name })),
  memberships: sampleUsers.map(({ _id, company }) => ({ _id, user: _id, company })),
  codes: sampleUsers.map(({ _id, code }) => ({ _id: hashOf(code), user: _id })),
  jobs: jobs.map(([_id, company, title, address, contact]) => {
    return { _id, company, title, address, contact, status: _id === 'vents' ? 'DONE' : 'OPEN' };
  }),
  checks: Object.entries(checklists).flatMap(([job, labels]) =>
    labels.map((label, n) => ({
      _id: `${job}-${n}`,
      job,
      label,
      isDone: job === 'vents',
      madeAt: minutesAgo(999 - n),
    })),
  ),
  parts: [
    { _id: 'gasket', company: 'north', name: 'Gasket' },
    { _id: 'valve', company: 'north', name: 'Safety valve' },
    { _id: 'roller', company: 'south', name: 'Door roller' },
  ],
  // More than the 30 that a phone keeps.
  messages: Array.from({ length: 70 }, (_, n) => ({
    _id: `pump-${n}`,
    job: 'pump',
    author: n % 2 ? 'north-1' : 'north-2',
    text: n % 2 ? 'Noted.' : `Reading ${n / 2 + 1}: ${(4 + (n % 7) / 10).toFixed(1)} bar at the outlet.`,
    madeAt: minutesAgo(700 - n * 10),
  })),
};

const stocks = { gasket: 12, valve: 1, roller: 8 };

type Execute = (document: string, variables: Record<string, unknown>) => Promise<{ data?: unknown; errors?: unknown }>;

/** Adds the sample in one transaction, unless the site has it. @param asAdmin runs an operation as the admin */
export async function addSample(asAdmin: Execute): Promise<void> {
  const { data } = await asAdmin('{ company(id: "north") { name } }', {});
  if (Object(data).company) return;
  const names = Object.keys(sample);
  const { errors } = await asAdmin(
    `mutation (${names.map((name) => `$${name}: [JSON!]!`)}) {
      ${names.map((name) => `${name}: upsertMany(collection: "${name}", documents: $${name}) { __typename }`)}
      ${Object.entries(stocks).map(([id, n]) => `${id}: updatePart(id: "${id}", increment: { stock: ${n} }) { __typename }`)}
    }`,
    sample,
  );
  if (errors) throw new Error(JSON.stringify(errors));
}
