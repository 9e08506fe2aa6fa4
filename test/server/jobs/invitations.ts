import { collection, dateTime, reference, setOf, string } from '../../../definitions/language.ts';
import type { Operator } from '../sinks/site.ts';

export const at = (time: string) => `2030-01-01T${time}:00.000Z`;

/** @param judged hears of each change of an invitation, just before its commit */
export const sourcesWith = (judged: (isRemoval: boolean) => void = () => {}, expires = true) => ({
  invitations: collection(
    'Invitation',
    { until: dateTime({ expires }), code: string({ unique: true }), text: string() },
    {
      beforeCommit({ before, after }) {
        judged(after === undefined);
        return after === undefined && before?.text === 'kept' ? { code: 'KEPT', message: 'it stays' } : undefined;
      },
    },
  ),
  reminders: collection('Reminder', { invitation: reference('invitations', { onRemove: 'removeDependents' }) }),
  teams: collection('Team', { open: setOf(reference('invitations', { onRemove: 'clear' })) }),
});

export const write = (site: Operator, name: string, documents: readonly string[]) =>
  site.run(`mutation { upsertMany(collection: "${name}", documents: [${documents}]) { __typename } }`);
export const invitation = (id: string, time: string, more = '') => `{ _id: "${id}", until: "${at(time)}" ${more} }`;

export async function idsOf(site: Operator, name = 'invitations'): Promise<string> {
  const nodes: { _id: string }[] = Object(await site.run(`{ ${name} { nodes { _id } } }`))[name].nodes;
  return nodes.map(({ _id }) => _id).join();
}
