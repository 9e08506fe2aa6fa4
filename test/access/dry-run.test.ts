/** A dry run is judged like a write, and uses nothing up. */
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import {
  claim,
  collection,
  defineCollections,
  reference,
  sequence,
  signedIn,
  sink,
  string,
} from '../../definitions/language.ts';
import { admin, openSite, user } from '../server/sinks/site.ts';
import { eventually } from '../servers/wait.ts';
import { send } from './trials.ts';

async function openShop(...more: [Record<string, string>?, Parameters<typeof openSite>[2]?]) {
  const delivered: string[] = [];
  const mails: boolean[] = [];
  const charges: string[] = [];
  const mine = signedIn({ owner: { eq: claim('sub') } });
  const orders = collection(
    'Purchase',
    {
      number: sequence(),
      code: string({ unique: true }),
      owner: string(),
      after: reference('orders', { mustExist: true }),
    },
    {
      access: { read: mine, create: mine },
      beforeCommit: ({ after }) => (after?.code === 'bad' ? { code: 'BAD_CODE', message: 'no' } : undefined),
    },
  );
  const definitions = defineCollections(
    { orders },
    {
      sinks: {
        all: sink({
          collections: ['orders'],
          handle: ({ changes }) => void delivered.push(...changes.map(({ id }) => id)),
        }),
      },
      extend(builder) {
        builder.mutationFields((t) => ({
          mail: t.int({ extensions: { allowsDryRun: true }, resolve: (_, __, { isDryRun }) => mails.push(isDryRun) }),
          charge: t.int({ resolve: () => charges.push('card') }),
        }));
      },
    },
  );
  return { ...(await openSite(definitions, ...more)), delivered, mails, charges };
}

const order = (id: string, fields = 'code: "A"') =>
  `mutation { upsertPurchase(purchase: { _id: "${id}", owner: "ann", ${fields} }) { purchase { number } } }`;
const first = { upsertPurchase: { purchase: { number: 1 } } };
const asAnn = { viewAs: { sub: 'ann' }, dryRun: true };

describe('a dry run', () => {
  it('stores nothing, and uses up no number, unique value, idempotency key or event', async () => {
    const shop = await openShop();
    const version = () => shop.run('{ replica { version { position } documentCount } }');
    const before = await version();

    // The third run of an operation has a plan.
    for (const extensions of [asAnn, { dryRun: true }, asAnn, { ...asAnn, idempotencyKey: 'k' }]) {
      const tried = await send(shop, admin, order('tried'), extensions);
      expect(tried).toMatchObject({ data: first, extensions: { dryRun: true } });
      expect(tried.extensions).not.toHaveProperty('causality');
    }
    expect(await version()).toEqual(before);

    expect((await send(shop, await user('ann'), order('real'), { idempotencyKey: 'k' })).data).toEqual(first);
    await eventually('the sink has an event', () => shop.delivered.length > 0);
    expect(shop.delivered).toEqual(['real']);
  });

  it('fails where the write would, with the same error', async () => {
    const shop = await openShop();
    await shop.run(order('first'));
    const codes = [];

    for (const fields of ['code: "A"', 'code: "bad"', 'after: "none"']) {
      const { errors, data } = await send(shop, admin, order('second', fields), asAnn);
      expect({ errors, data }).toEqual(await send(shop, await user('ann'), order('second', fields)));
      codes.push(errors?.[0]?.extensions.code);
    }
    expect(codes).toEqual(['NOT_UNIQUE', 'BAD_CODE', 'DOCUMENT_NOT_FOUND']);
  });

  it('calls no server resolver of a mutation that has not allowed it', async () => {
    const shop = await openShop();

    for (const extensions of [asAnn, { dryRun: true }]) {
      const { errors } = await send(shop, admin, 'mutation { charge }', extensions);
      const message = expect.stringMatching(/Mutation\.charge .*allowsDryRun: true/);
      expect(errors).toMatchObject([{ message, extensions: { code: 'BAD_USER_INPUT' } }]);
    }

    expect(shop.charges).toEqual([]);
    expect(await shop.run('mutation { charge }')).toEqual({ charge: 1 });
  });

  it('needs that permission for each field of a namespace, but not for a guarded shared resolver', async () => {
    const called: string[] = [];
    const allowed = { allowsDryRun: true };
    const definitions = defineCollections(
      { notes: collection('Note', { text: string() }) },
      {
        typeDefs: `directive @checked on FIELD_DEFINITION
          type BillingMutations { quote: Int, charge: Int }
          extend type Mutation { billing: BillingMutations, count: Int @checked }`,
        directives: { checked: (resolve) => resolve },
        resolvers: { Mutation: { count: () => 7 } },
        serverResolvers: {
          Mutation: { billing: { resolve: () => ({}), extensions: allowed } },
          BillingMutations: {
            quote: { resolve: () => called.push('quote'), extensions: allowed },
            charge: () => called.push('charge'),
          },
        },
      },
    );
    const site = await openSite(definitions);
    const tried = (fields: string) => send(site, admin, `mutation { ${fields} }`, { dryRun: true });

    expect((await tried('count billing { quote }')).data).toEqual({ count: 7, billing: { quote: 1 } });
    expect((await tried('billing { charge }')).errors).toMatchObject([{ path: ['billing', 'charge'] }]);
    expect(called).toEqual(['quote']);
  });

  it('is known to custom resolvers, ends no session, and keeps no file', async () => {
    const shop = await openShop();
    const ann = await user('ann');
    for (const dryRun of [true, false]) await send(shop, admin, 'mutation { mail }', { dryRun });
    expect(shop.mails).toEqual([true, false]);

    await send(shop, admin, 'mutation { endSessions(subject: "ann") }', { dryRun: true });
    expect(await shop.run('{ viewer { subject } }', ann)).toEqual({ viewer: { subject: 'ann' } });

    const upload = async (dryRun: boolean) => {
      const body = new FormData();
      const query = 'mutation ($file: File!) { uploadAttachment(file: $file) { id } }';
      body.set('operations', JSON.stringify({ query, variables: { file: null }, extensions: { dryRun } }));
      body.set('map', '{"0":["variables.file"]}');
      body.set('0', new Blob([`dry: ${dryRun}`]), 'note.txt');
      const headers = { ...admin, 'apollo-require-preflight': 'true' };
      const response = await fetch(`${shop.url}/graphql`, { method: 'POST', headers, body });
      return JSON.parse(await response.text()).data.uploadAttachment.id;
    };
    const [, kept] = [await upload(true), await upload(false)];
    const files = async () =>
      (await readdir(join(shop.dataFolder, 'blobs'), { recursive: true })).filter((name) => /[\da-f]{60}$/.test(name));
    await eventually('one file is left', async () => (await files()).length === 1);
    const { errors } = await send(shop, admin, `mutation { evictAttachment(id: "${kept}") { id } }`, { dryRun: true });
    expect(errors).toMatchObject([{ extensions: { argument: 'extensions.dryRun' } }]);
    expect(await files()).toHaveLength(1);
  });
});

it('says in the debug log why the rules refused a write', async () => {
  const lines: unknown[] = [];
  const quiet = () => {};
  const logger = { info: quiet, warn: quiet, error: quiet, debug: (...line: unknown[]) => void lines.push(line) };
  const shop = await openShop({ LOG_LEVEL: 'debug' }, { logger });

  await send(shop, await user('bob'), order('x'));

  const reasons = "access.create fails on owner (it needs owner = claim('sub'))";
  expect(lines).toEqual([
    [{ subject: 'bob', action: 'create', collection: 'orders', id: 'x', reasons }, 'the rules refused a write'],
  ]);
});
