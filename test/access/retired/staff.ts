/** A staff list, before and after its field `pay` leaves the definition. */
import * as t from '../../../definitions/language.ts';
import { openSite, type Site, user } from '../../server/sinks/site.ts';

type Fields = Parameters<typeof t.collection>[1];

export const forBilling = { read: t.role('billing') };
export const access = {
  read: t.signedIn,
  create: t.signedIn,
  update: t.signedIn,
  remove: t.signedIn,
  history: t.signedIn,
};

export const staffWith = (fields: Fields, options: object = {}): object =>
  t.defineCollections(
    { staff: t.collection('Employee', { name: t.string(), ...fields }, { access }) },
    { api: { generic: true }, history: { days: 30 }, ...options },
  );

export const withPay = { pay: t.string(forBilling) };

export const upsert = (fields: string, id = 'a'): string =>
  `mutation { upsert(collection: "staff", document: { _id: "${id}", ${fields} }) { __typename } }`;

export async function redeploy(site: Site, definitions: object): Promise<Site> {
  await site.close();
  return await openSite(definitions, { DATA_DIR: site.dataFolder });
}

export const readEmployee = '{ document(collection: "staff", id: "a") { value } }';

export const employee = (fields: object) => ({ document: { value: { _id: 'a', ...fields } } });

export const seenByUser = async (site: Site): Promise<unknown> => await site.run(readEmployee, await user('eve'));
