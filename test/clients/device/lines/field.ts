/** A member's device in the field: behind a proxy, before two replicas without sticky sessions. */

import { z } from 'zod';
import type { Client, ClientOptions } from '../../../../clients/client/api/types.ts';
import {
  claim,
  collection,
  counter,
  defineCollections,
  reference,
  signedIn,
  string,
} from '../../../../definitions/language.ts';
import { adminSecret, jwtSecret, tokenOf } from '../../../server/identity/tokens.ts';
import { openWorld } from '../../../world/present.ts';
import { World } from '../../../world/world.ts';
import { asAdmin, upsert } from '../../adapters/members.ts';

const isMember = { crews: { some: { user: { eq: claim('sub') } } } };
const ofMyJob = signedIn({ job: { is: isMember } });
const access = { read: ofMyJob, create: ofMyJob, update: ofMyJob };

const collections = defineCollections(
  {
    jobs: collection(
      'Job',
      { visits: counter() },
      { access: { read: signedIn(isMember), update: signedIn(isMember) } },
    ),
    crews: collection(
      'Crew',
      { job: reference('jobs', { reverse: 'crews' }), user: string({ index: true }) },
      { access },
    ),
    notes: collection('Note', { job: reference('jobs'), text: string() }, { access }),
    reports: collection('Report', { job: reference('jobs'), text: string() }, { access }),
  },
  {
    extend(builder, { transaction }) {
      builder.mutationField('visitSlowly', (t) =>
        t.boolean({
          async resolve(_, __, context) {
            await World.present.pass(8_000);
            transaction(context, ({ update }) => {
              update('jobs', 'roof', { increment: { visits: 1 } });
              return [];
            });
            return true;
          },
        }),
      );
    },
  },
);

const addNote = `mutation AddNote($id: ID!, $text: String) {
  createNote(note: { _id: $id, job: "roof", text: $text }) { note { _id } }
  updateJob(id: "roof", increment: { visits: 1 }) { __typename }
}`;

const notes = z.object({ nodes: z.array(z.object({ _id: z.string() })) });
const contents = z.object({ notes, job: z.object({ visits: z.number().nullable() }) });
const contentsQuery = '{ notes(first: 1000) { nodes { _id } } job(id: "roof") { visits } }';

/** Each note adds a visit, which shows a mutation that has counted twice. */
function summaryOf(data: unknown) {
  const { notes, job } = contents.parse(data);
  return { notes: notes.nodes.map(({ _id }) => _id), visits: job.visits ?? 0 };
}

export const write = (client: Client, id: string, text = '') => client.execute(addNote, { id, text });
export const shownBy = async (client: Client) => summaryOf((await client.execute(contentsQuery)).data);

export async function openField(options: Partial<ClientOptions> = {}) {
  await openWorld();
  const world = World.present;
  const settings = { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret };
  const site = await world.openSite({ collections, settings, replicas: 2 });
  await asAdmin(site.at(0), 'mutation { createJob(job: { _id: "roof" }) { __typename } }');
  await upsert(site.at(0), 'crews', { job: 'roof', user: 'ann' });
  await world.settled();
  const proxy = world.openProxy([site.at(0), site.at(1)]);
  const device = await world.openDevice({ name: 'ann', token: await tokenOf({ sub: 'ann' }), server: proxy });
  const { line } = device;
  const openTab = () => device.openTab({ sync: [{ collection: 'jobs' }, { collection: 'notes' }], ...options });
  const tab = openTab();
  const { client } = tab;
  await client.synced();
  const random = world.randomOf('texts');
  return {
    world,
    site,
    proxy,
    device,
    line,
    tab,
    client,
    openTab,
    stored: async () => summaryOf(await asAdmin(site.at(0), contentsQuery)),
    sentWithin: (milliseconds: number) => world.until(() => client.status.get().waiting === 0, milliseconds),
    textOf: (bytes: number) => Buffer.from(random.bytes(bytes)).toString('base64').slice(0, bytes),
    /** To 32 kbit/s, with 400 ms each way. */
    slowDown() {
      line.limit(4_000);
      line.delay(400);
    },
  };
}

/** For a test that acts between a mutation's storing and its verdict. */
export const openQueuingField = (options: Partial<ClientOptions> = {}) => openField({ waitFor: 'device', ...options });
