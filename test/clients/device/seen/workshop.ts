/** A workshop whose remarks go with their job, and the device of Bob, which has only `autoSync`. */
import { expect } from 'vitest';
import type { Client, ClientOptions, Result } from '../../../../clients/client/api/types.ts';
import {
  collection,
  defineCollections,
  type Resolvers,
  reference,
  signedIn,
  string,
} from '../../../../definitions/language.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../../../server/identity/tokens.ts';
import type { ClientBundle } from '../../../world/device.ts';
import { World } from '../../../world/world.ts';

const access = { read: signedIn, create: signedIn, update: signedIn, remove: signedIn };

const model = {
  jobs: collection('Job', { title: string() }, { access }),
  remarks: collection(
    'Remark',
    { job: reference('jobs', { reverse: 'remarks', onRemove: 'removeDependents' }), text: string(), tag: string() },
    { access },
  ),
};

export const resolvers = {
  Mutation: {
    reword: (_, { id, text }, { update }) => update('remarks', id, { set: { text } }),
    rewordAll: (_, { text }, { find, update }) =>
      find('remarks', { where: { job: { is: { _id: { eq: 'roof' } } } } }).map(({ _id }) =>
        update('remarks', _id, { set: { text } }),
      ),
  },
} satisfies Resolvers<typeof model>;

const collections = defineCollections(model, {
  extend(builder, { shared, transaction }) {
    builder.mutationFields((t) => {
      const text = t.arg.string({ required: true });
      const args = { id: t.arg.id({ required: true }), text };
      return {
        reword: t.field({ type: 'Remark', args, resolve: shared(resolvers.Mutation.reword) }),
        rewordAll: t.field({ type: ['Remark'], args: { text }, resolve: shared(resolvers.Mutation.rewordAll) }),
        rewordAtServer: t.field({
          type: 'Remark',
          args,
          resolve: (_, { id, text }, context) =>
            transaction(context, ({ update }) => update('remarks', id, { set: { text } })),
        }),
      };
    });
  },
});

interface Remark {
  text: string;
  conflicts: { retained: { value: string }[] }[];
}

export const jobList = '{ jobs { nodes { title } } }';

/** A budget in which no scope fits, so the server answers every query. */
export const overBudget = { autoSync: { bytes: 1 } };

/** @param client by default, today's */
export async function openWorkshop(options: Partial<ClientOptions> = {}, client?: ClientBundle) {
  const world = World.present;
  const settings = { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret };
  const site = await world.openSite({ collections, settings, replicas: 2 });
  const annsToken = await tokenOf({ sub: 'ann' });
  const asAnn = async <Data>(query: string) => {
    const { data, errors } = await site.at(0).ask(query, {}, bearer(annsToken));
    expect(errors).toEqual([]);
    return data as Data;
  };
  const annWrites = async (fields: string) => {
    await asAnn(`mutation { ${fields} { __typename } }`);
    await world.pass(100);
  };
  await annWrites('upsertJobs(documents: [{ _id: "roof", title: "Roof" }, { _id: "door", title: "Door" }])');
  await annWrites('upsertRemark(remark: { _id: "leak", job: "roof", text: "first" })');
  const device = await world.openDevice({ name: 'bob', token: await tokenOf({ sub: 'bob' }), server: site.at(1) });
  const openTab = () => device.openTab({ resolvers, waitFor: 'device', ...options }, client);
  const tab = openTab();
  const open = async (query: string, client: Client = tab.client) => {
    const results: Result[] = [];
    const stop = client.watch(query, {}, (result) => results.push(result));
    await world.pass(3_000);
    expect(results.at(-1)).toEqual({ data: expect.anything(), extensions: expect.anything() });
    return stop;
  };
  await open(jobList);
  return {
    world,
    site,
    device,
    tab,
    bob: tab.client,
    openTab,
    open,
    asAnn,
    annWrites,
    annSets: (text: string) => annWrites(`updateRemark(id: "leak", set: { text: "${text}" })`),
    /** Brings the device online, and gives the codes of its refused mutations. */
    async deliver(client: Client = tab.client) {
      device.goOnline();
      await client.synced();
      await world.pass(1_000);
      expect(world.errors).toEqual([]);
      return client.status.get().refused.map(({ error }) => error.code);
    },
    /** The text of the remark, followed by the texts that it keeps as conflicts. */
    async texts() {
      const query = '{ remark(id: "leak") { text conflicts { retained { value } } } }';
      const { remark } = await asAnn<{ remark: Remark | null }>(query);
      const retained = (remark?.conflicts ?? []).flatMap((conflict) => conflict.retained.map(({ value }) => value));
      return remark && [remark.text, ...retained];
    },
  };
}
