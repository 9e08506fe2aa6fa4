/** The sites of that app, and people who make mistakes there. */
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished } from 'vitest';
import { decodeDelta, encodeDelta } from '../../../replica/codec/delta-codec.ts';
import type { Delta } from '../../../replica/crdt/delta.ts';
import { atOnce } from '../../../replica/environment/turns.ts';
import { adminSecret, jwtSecret } from '../../server/identity/tokens.ts';
import { admin, user } from '../../server/sinks/site.ts';
import type { EmbeddedServer, Environment } from '../../servers/tideline.ts';
import { openHub } from '../../world/hub.ts';
import type { SiteOptions } from '../../world/site.ts';
import { type Causality, personAt, upsert } from '../earlier/site.ts';

const COLLECTIONS = fileURLToPath(new URL('./collections.ts', import.meta.url));
export const settings = { COLLECTIONS, ADMIN_SECRET: adminSecret, JWT_SECRET: jwtSecret };

export const undoOf = (transaction: string) =>
  `undo(transaction: "${transaction}") { restored skipped { id path reason } }`;
export const update = (collection: string, id: string, operations: string) =>
  `update(collection: "${collection}", id: "${id}", operations: [${operations}]) { __typename }`;

export function clientAt(url: string, headers: Environment) {
  const person = personAt(url, headers);
  return {
    ...person,
    /** @returns its transaction */
    async did(fields: string, causality?: Causality): Promise<string> {
      const { errors, extensions } = await person.send(fields, causality);
      expect(errors).toBeUndefined();
      return extensions.causality.transaction;
    },
    /** @returns the code of its error, or the number restored and each skip in words */
    async undo(transaction: string, causality?: Causality): Promise<string | readonly unknown[]> {
      const { data, outcome } = await person.send(undoOf(transaction), causality);
      return data
        ? [
            data.undo.restored,
            ...data.undo.skipped.map((skip: object) => Object.values(skip).filter(Boolean).join(' ')),
          ]
        : outcome;
    },
    async all(...collections: readonly string[]) {
      const fields = collections.map(
        (name) => `${name}: documents(collection: "${name}", first: 100) { totalCount nodes { value } }`,
      );
      const { data, errors } = await person.post('graphql', { query: `{ ${fields} }` });
      expect(errors).toBeUndefined();
      return data;
    },
  };
}

export type People = Record<'ann' | 'bob' | 'admin', ReturnType<typeof clientAt>>;

/** A replica applies its own transactions without decoding them, so only its peers would meet a fault of the codec. */
export function checkEncodings({ tideline: { replica } }: EmbeddedServer): void {
  const made: Delta[] = [];
  const commit = replica.commit.bind(replica);
  replica.commit = async (...given) => {
    const committed = await commit(...given);
    const delta = committed.made as Delta | undefined;
    if (delta?.earlier) made.push(delta);
    return committed;
  };
  onTestFinished(() => {
    for (const delta of made) expect(decodeDelta(atOnce(encodeDelta(delta))).operations).toEqual(delta.operations);
  });
}

export async function withPeople<One extends EmbeddedServer>(site: One) {
  checkEncodings(site);
  const as = async (name: string) => clientAt(site.url, await user(name));
  return Object.assign(site, { ann: await as('ann'), bob: await as('bob'), admin: clientAt(site.url, admin) });
}

/** A hub in the present world. */
export const openEmpty = async (options?: SiteOptions) => withPeople(await openHub({ settings, ...options }));

export const task = (id: string, fields = '') =>
  `${id}: upsertTask(task: { _id: "${id}", team: "red", title: "first", ${fields} }) { __typename }`;

/** Ann and Bob are in one team, and Bob has created the task `t`. */
export async function openApp(options?: SiteOptions) {
  const site = await openEmpty(options);
  const seats = ['ann', 'bob'].map(
    (name) => `${name}: ${upsert('seats', `_id: "${name}", team: "red", user: "${name}", profile: "${name}"`)}`,
  );
  await site.admin.write(`${upsert('teams', '_id: "red"')} ${seats}`);
  const basedOn = await site.bob.write(task('t', 'text: "first", labels: ["a", "b"], code: "c", secret: "s"'));
  return Object.assign(site, { basedOn });
}
