/** The sites of that app as servers, and people who use them. */
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished } from 'vitest';
import type { SinkEvent } from '../../../definitions/language.ts';
import { adminSecret, jwtSecret } from '../../server/identity/tokens.ts';
import { admin, user } from '../../server/sinks/site.ts';
import { openHub as openRealHub, type Site } from '../../servers/sites.ts';
import type { Environment } from '../../servers/tideline.ts';
import { openHub } from '../../world/hub.ts';
import type { SiteOptions } from '../../world/site.ts';
import { personAt } from '../earlier/site.ts';

const settings = {
  COLLECTIONS: fileURLToPath(new URL('./collections.ts', import.meta.url)),
  ADMIN_SECRET: adminSecret,
  JWT_SECRET: jwtSecret,
};

function clientAt(url: string, headers: Environment) {
  const person = personAt(url, headers);
  return {
    ...person,
    /** @param token is waited for */
    async query(query: string, token?: string) {
      const { data, errors } = await person.post('graphql', { query, extensions: { causality: { token } } });
      expect(errors).toBeUndefined();
      return data;
    },
    /** The values of a subscription's one field, or the codes of its errors. It ends with the test. */
    async subscribe(field: string) {
      const stop = new AbortController();
      onTestFinished(() => stop.abort());
      const { body } = await fetch(`${url}/graphql`, {
        method: 'POST',
        headers: { ...headers, 'content-type': 'application/json', accept: 'text/event-stream' },
        body: JSON.stringify({ query: `subscription { it: ${field} }` }),
        signal: stop.signal,
      });
      const chunks = body?.pipeThrough(new TextDecoderStream()).getReader();
      let text = '';
      return async () => {
        for (;;) {
          const [line, json] = /^data: (\{.*)\n/m.exec(text) ?? [];
          if (line !== undefined && json !== undefined) {
            text = text.slice(text.indexOf(line) + line.length);
            const { data, errors } = JSON.parse(json);
            return errors?.[0].extensions.code ?? data.it;
          }
          const { value } = (await chunks?.read()) ?? {};
          if (value === undefined) throw new Error(`the subscription has ended: ${text}`);
          text += value;
        }
      };
    },
    async refused() {
      const { data } = await person.post('graphql', {
        query: '{ replica { refusedWrites { nodes { subject reason } } } }',
      });
      return data.replica.refusedWrites.nodes;
    },
    /** What the feed `history` has about a task. */
    async history(id: string) {
      const lines = (await (await fetch(`${url}/events/history`, { headers })).text()).split('\n');
      const events: SinkEvent[] = lines.flatMap((line) => (line === '' ? [] : JSON.parse(line)));
      return events.flatMap(({ subject, changes }) =>
        changes.filter((change) => change.id === id).map(({ kind, paths }) => [kind, subject, paths.toSorted().join()]),
      );
    },
  };
}

/** Ann uses the last replica of a site, the others its first. */
export async function withPeople<One extends Pick<Site, 'url' | 'replicas'>>(site: One) {
  const ann = clientAt(site.replicas.at(-1)?.url ?? site.url, await user('ann'));
  const [bob, eve] = [clientAt(site.url, await user('bob')), clientAt(site.url, await user('eve'))];
  return Object.assign(site, { ann, bob, eve, admin: clientAt(site.url, admin) });
}

/** In the present world. */
export const openHeadOffice = async (options?: SiteOptions) =>
  withPeople(await openHub({ ...options, settings: { ...settings, ...options?.settings } }));

export const openRealHeadOffice = async (environment?: Environment) =>
  withPeople(await openRealHub({ environment: { ...settings, ...environment } }));

/** The fields of a mutation that makes a team of Ann and Bob in a store. */
export const team = (name: string, store: string): string => `
  upsertTeam(team: { _id: "${name}", store: "${store}" }) { __typename }
  upsertSeats(documents: [${['ann', 'bob'].map((user) => `{ _id: "${name}-${user}", store: "${store}", team: "${name}", user: "${user}" }`)}]) { __typename }`;

export const task = (id: string, fields = 'title: "first"', store = 'east', team = 'red'): string =>
  `${id}: upsertTask(task: { _id: "${id}", store: "${store}", team: "${team}", ${fields} }) { __typename }`;

export const edit = (id: string, changes: string): string => `updateTask(id: "${id}", ${changes}) { __typename }`;
