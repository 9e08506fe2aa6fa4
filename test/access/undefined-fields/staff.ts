/** A staff list whose documents have more than its definition says. */
import * as t from '../../../definitions/language.ts';
import { admin, openSite, type Site } from '../../server/sinks/site.ts';

type Headers = Partial<typeof admin>;

const access = { read: t.signedIn, create: t.signedIn, update: t.signedIn, remove: t.signedIn, history: t.signedIn };
const phone = t.map({ number: t.string() });

export const staffWith = (options: object = {}, collectionOptions: object = {}, fields: object = {}): object =>
  t.defineCollections(
    {
      staff: t.collection(
        'Employee',
        {
          name: t.string(),
          job: t.map({ title: t.string(), grade: t.int(), shifts: t.counter() }),
          phones: t.list(phone),
          offices: t.mapOf(phone),
          extras: t.json(),
          ...fields,
        },
        { access, ...collectionOptions },
      ),
    },
    { history: { days: 30 }, ...options },
  );

/** What the definition declares of Ada. */
export const declared = {
  _id: 'a',
  name: 'Ada',
  job: { title: 'Cook', grade: 2, shifts: 7 },
  phones: [{ number: '1' }, { number: '2' }],
  offices: { rome: { number: '3' } },
  extras: { any: { key: true } },
};

export const stored = {
  ...declared,
  hash: 'secret 1',
  job: { ...declared.job, pay: 'secret 2' },
  phones: [{ number: '1', pin: 'secret 3' }, { number: '2' }],
  offices: { rome: { number: '3', pin: 'secret 4' } },
};

export const undefinedParts = /hash|pay\b|pin\b|secret/;

export async function post({ url }: Site, path: string, body: object, headers: Headers) {
  const request = { method: 'POST', headers: { ...headers, 'content-type': 'application/json' } };
  return JSON.parse(await (await fetch(url + path, { ...request, body: JSON.stringify(body) })).text());
}

/** Any user can ask for the generic fields, as the commands do. */
export const askGeneric = (site: Site, query: string, headers: Headers) =>
  post(site, '/graphql', { query, extensions: { generic: true } }, headers);

export const write = (site: Site, method: string, value: unknown, headers: Headers, id = 'a') =>
  post(site, '/api/v1/store/write', { commands: [{ method, collection: 'staff', id, value }] }, headers);

export const find = async (site: Site, headers: Headers): Promise<unknown> =>
  (await post(site, '/api/v1/store/find', { collection: 'staff' }, headers)).documents;

export async function siteWithAda(definitions = staffWith()): Promise<Site> {
  const site = await openSite(definitions);
  const { _id, ...value } = stored;
  await write(site, 'upsert', value, admin);
  return site;
}
