/** Two releases of a collection: `moving` moves a value of each type out of its deprecated field. */
import * as t from '../../../definitions/language.ts';

const old = { deprecated: 'It has moved.' };
export const fields = {
  note: t.string(),
  phone: t.string(old),
  number: t.string(),
  street: t.string(old),
  town: t.string(old),
  line: t.string(),
  labels: t.setOf(t.string(), old),
  tags: t.setOf(t.string()),
  codes: t.setOf(t.string(), old),
  keys: t.setOf(t.string()),
  hours: t.counter(old),
  total: t.counter(),
  extra: t.counter(old),
  sum: t.counter(),
  person: t.map({ first: t.string(), last: t.string() }, old),
  name: t.string(),
  plot: t.map({ dirt: t.string(old), side: t.string() }),
  soil: t.string(),
};
export const access = { read: t.signedIn, update: t.signedIn };
export const plain = t.collection('Job', fields, { access });
export const moving = t.collection('Job', fields, {
  access,
  migrate({ phone, street, town, labels, tags, codes, hours, extra, sum, person, plot }) {
    if (plot?.dirt) return { soil: plot.dirt, plot: { side: plot.side } };
    if (codes.length > 0) return { keys: codes, codes: null };
    if (hours !== 0) return { total: hours, hours: null };
    if (extra !== 0) return { sum: sum + extra, extra: null };
    if (person) return { name: [person.first, person.last].join(' ').trim(), person: null };
    if (phone) return { number: phone, phone: null };
    if (street || town) return { line: [street, town].filter(Boolean).join(', '), street: null, town: null };
    if (labels.length > 0) return { tags: labels, labels: null };
    return { tags: tags.map((tag) => tag.trim()) };
  },
});

export function edit(changes: string): string {
  const field = changes.startsWith('operations') ? 'update(collection: "jobs",' : 'updateJob(';
  return `mutation ($id: ID!) { ${field} id: $id, ${changes}) { __typename } }`;
}
export const creation = 'mutation ($job: JSON!) { upsert(collection: "jobs", document: $job) { __typename } }';
export const reading =
  'query ($id: ID!) { job(id: $id) { number line tags keys total sum name soil conflicts { path } } }';
export const newDirt = 'set: { plot: { dirt: "sand", side: "N" } }';
export const mapClearings = ['remove: [plot]', 'set: { plot: null }', 'set: { plot: { side: "S" } }'];
