/** S21. Attachments between a hub and its spokes, as servers with rules. */
import { beforeAll, describe, expect, it } from 'vitest';
import { attachmentLimits } from '../../../common/limits/attachments.ts';
import { siteLimits } from '../../../common/limits/linked-sites.ts';
import { awaitedCollection } from '../../../replica/hub-records/owed-attachments.ts';
import { attachmentsCollection } from '../../../replica/values/collections.ts';
import { AttachmentToken } from '../../../replica/values/value.ts';
import { signSpokeToken } from '../../../server/identity/spoke-tokens.ts';
import { allowLoggedError } from '../../servers/failure-guard.ts';
import { silentLogger } from '../../servers/silent-logger.ts';
import { claimsOf } from '../../servers/sites.ts';
import { person } from '../../uploads/people.ts';
import type { Hub, Shop } from '../../world/hub.ts';
import { pass, settled, shareWorld } from '../../world/present.ts';
import { bearer, spokeSecret } from '../identity/tokens.ts';
import {
  admin,
  countAt,
  download,
  evict,
  fileOf,
  forge,
  largeText,
  order,
  orderWith,
  put,
  recordFor,
  stateOf,
  upload,
} from './files.ts';
import { collectForMonths, openShops } from './world-shops.ts';

const mebibyte = 2 ** 20;

let hub: Hub;
let seven: Shop;
let eight: Shop;
shareWorld();
beforeAll(async () => {
  hub = await openShops({ settings: { MAX_UPLOAD_BYTES: `${10 * mebibyte}` } });
  seven = await hub.openSpoke('store-7');
  eight = await hub.openSpoke('store-8');
});

/** A request of a spoke to its hub. */
async function askHub(spoke: string, path: string, method: string, headers = {}, body?: string) {
  const token = await signSpokeToken({ name: spoke, kind: 'shop', claims: claimsOf(spoke) }, spokeSecret);
  const all = { ...bearer(token), ...headers };
  const response = await fetch(`${hub.url}/link/attachments${path}`, { method, headers: all, body: body ?? null });
  return [response.status, await response.text()] as const;
}

const statusOfFetch = async (spoke: string, file: string, id: string) =>
  (await askHub(spoke, `/${file}?collection=orders&id=${id}`, 'GET', { range: 'bytes=0-' }))[0];

describe('a spoke', () => {
  it('S21: has the record with the document, and fetches the bytes when a member asks', async () => {
    await order(hub, '7a', 'from the head office');

    await settled();
    expect(await fileOf(seven, '7a')).toMatchObject({ state: 'REMOTE', base64: null });
    expect(await download(seven, '7a', { range: 'bytes=9-12' })).toBe('head');
    expect(await download(seven, '7a')).toBe('from the head office');
    expect([(await fileOf(seven, '7a'))?.state, await fileOf(seven, '7a', 'bob')]).toEqual(['SYNCED', undefined]);
  });

  it('S21: says that a file has not arrived while the hub is away, and fetches it afterwards', async () => {
    allowLoggedError('the bytes of an attachment could not be fetched from the hub');
    const id = await order(hub, '7b', 'later');
    await settled();
    expect(await stateOf(seven, '7b')).toBe('REMOTE');
    const fetched = async () =>
      (await (await person(seven, 'ada')).ask('mutation ($id: ID!) { fetchAttachment(id: $id) { status } }', { id }))
        .data;

    seven.line.cut();
    expect([(await fileOf(seven, '7b'))?.state, await download(seven, '7b')]).toEqual([
      'NONE',
      'ATTACHMENT_UNAVAILABLE',
    ]);
    seven.line.heal();
    await settled();
    await fetched();
    await settled();
    expect(await fetched()).toEqual({ fetchAttachment: { status: 'COMPLETED' } });
  });

  it.each(['', 'from a shop'])(
    'S21: sends its own file %j, which reaches the spoke that gets the order',
    async (content) => {
      const id = `7c${content.length}`;
      await order(seven, id, content);
      await settled();
      expect(await stateOf(hub, id)).toBe('LOCAL');
      await hub.ask(`mutation { updateOrder(id: "${id}", set: { store: "8" }) { order { _id } } }`, {}, admin);

      await settled();
      expect(await stateOf(eight, id)).toBe('REMOTE');
      expect([await download(hub, id), await download(eight, id)]).toEqual([content, content]);
    },
  );

  it('S21: may copy a file that it never fetched, although the hub takes it out of the scope meanwhile', async () => {
    const id = await order(hub, '7e', 'a picture of the menu');
    await settled();
    expect(await stateOf(seven, '7e')).toBe('REMOTE');

    seven.line.cut();
    await put(hub, '7e', null);
    expect(await put(seven, '7f', id)).toEqual([]);
    seven.line.heal();

    await settled();
    expect(await stateOf(hub, '7f')).toBe('LOCAL');
    expect(await download(seven, '7f')).toBe('a picture of the menu');
  });

  it('S21: evicts a file that the hub has, and fetches it again', async () => {
    const id = await order(seven, '7g', 'kept at the hub');
    await settled();
    expect(await stateOf(seven, '7g')).toBe('SYNCED');
    expect(await evict(seven, id)).toBeUndefined();

    expect(await stateOf(seven, '7g')).toBe('REMOTE');
    expect(await download(seven, '7g')).toBe('kept at the hub');
  });

  it('S21: deletes what has left its scope, but not what the hub still lacks', async () => {
    await using spoke = await hub.openSpoke('store-5');
    const tooLarge = largeText(11 * mebibyte);
    await order(spoke, '5a', tooLarge);
    await order(spoke, '5b', 'small enough');
    await settled();
    expect(await stateOf(hub, '5b')).toBe('LOCAL');
    for (const id of ['5a', '5b'])
      await hub.ask(`mutation { updateOrder(id: "${id}", set: { store: "4" }) { order { _id } } }`, {}, admin);
    await settled();
    expect([countAt(spoke, 'orders'), countAt(spoke)]).toEqual([0, 1]);

    const has = await collectForMonths(spoke);

    expect([await has(tooLarge), await has('small enough')]).toEqual([true, false]);
    expect([await download(hub, '5a'), await download(hub, '5b')]).toEqual(['ATTACHMENT_UNAVAILABLE', 'small enough']);
  });

  it('S21: deletes nothing while its writes have waited for more than a day', async () => {
    await using spoke = await hub.openSpoke('store-3');
    spoke.line.cut();
    await order(spoke, '3a', 'replaced');
    await put(spoke, '3a', null);

    spoke.clock.jump(2 * attachmentLimits.unusedLookMilliseconds);

    expect(await (await collectForMonths(spoke))('replaced')).toBe(true);
  });
});

it('S21: the records of one document may fill several pages', async () => {
  const many = Array.from({ length: siteLimits.pageDocuments + 1 }, (_, at) => recordFor('many', `${at}.txt`));
  const files = many.map(({ record }) => new AttachmentToken(record.id));
  const before = countAt(eight, attachmentsCollection);

  await forge(hub, {
    ...Object.fromEntries(many.map(({ record, fields }) => [record.id, fields])),
    '8z': { store: '8', files },
  });

  await settled();
  expect(countAt(eight, attachmentsCollection)).toBe(before + many.length);
});

it('S21: a spoke logs what is past its budget at the hub', async () => {
  const warnings: object[] = [];
  const logger = { ...silentLogger, warn: (fields: object) => void warnings.push(fields) };
  await using own = await openShops({
    settings: { CLIENT_UPLOAD_BYTES_PER_DAY: `${mebibyte}`, MAX_UPLOAD_BYTES: `${mebibyte}` },
  });
  await using spoke = await own.openSpoke('store-7', { system: { logger } });
  await order(spoke, '7b', largeText(0.75 * mebibyte));
  await settled();
  expect(await stateOf(own, '7b')).toBe('LOCAL');

  const attachment = await order(spoke, '7c', largeText(0.5 * mebibyte));
  await settled();
  expect(warnings).toContainEqual({ attachment, problem: expect.stringContaining('bytes a day') });
});

describe('the file of another spoke', () => {
  const content = 'the payroll of store 8';
  let file: string;
  beforeAll(async () => {
    file = await order(eight, '8a', content);
    await settled();
    expect(await stateOf(hub, '8a')).toBe('LOCAL');
  });

  it('S21: is not given for its id, nor without a token', async () => {
    expect([await statusOfFetch('store-8', file, '8a'), await statusOfFetch('store-7', file, '8a')]).toEqual([
      206, 404,
    ]);
    expect(await askHub('store-7', '', 'POST', {}, `${file}?collection=orders&id=8a`)).toEqual([200, '[false]']);
    expect((await fetch(`${hub.url}/link/attachments/${file}?collection=orders&id=8a`)).status).toBe(401);
  });

  it('S21: cannot be put into a document without its record, or with a false one', async () => {
    await forge(seven, { '7h': orderWith(file) });
    await forge(seven, { [file]: { ...recordFor('mine', 'a.txt').fields, receipt: 'guessed' }, '7i': orderWith(file) });

    await settled();
    expect(countAt(seven, '__refusedWrites')).toBe(2);
    expect([await fileOf(hub, '7h'), await fileOf(hub, '7i')]).toEqual([undefined, undefined]);
  });

  it.each(['a.txt', 'other.txt'])('S21: gives nobody bytes where a spoke claims its hash as %s', async (filename) => {
    const { record, fields } = recordFor(content, filename);
    const [id, copy] = [`7-${filename}`, `7+${filename}`];
    await forge(seven, { [record.id]: fields, [id]: orderWith(record.id) });
    await settled();
    expect(await stateOf(hub, id)).toBe('NONE');
    await forge(seven, { [copy]: orderWith(record.id) });
    await settled();
    expect(await stateOf(hub, copy)).toBe('NONE');

    for (const at of [hub, seven]) expect(await download(at, copy)).toBe('ATTACHMENT_UNAVAILABLE');
    expect([(await fileOf(hub, id))?.base64, await statusOfFetch('store-7', record.id, id)]).toEqual([null, 404]);
    expect(await download(hub, '8a')).toBe(content);
  });

  it('S21: is not passed on by a member at the hub, nor by a spoke that gets the order', async () => {
    const { record, fields } = recordFor(content, 'passed.txt');
    await using six = await hub.openSpoke('store-2', { claims: { store: '7' } });
    await forge(seven, { [record.id]: fields, '7j': orderWith(record.id) });
    await settled();
    expect(await stateOf(six, '7j')).toBe('NONE');

    expect([await put(hub, '7k', record.id), await put(six, '7l', record.id)]).toEqual([
      ['ATTACHMENT_UNAVAILABLE'],
      [],
    ]);
    await settled();
    expect(await stateOf(hub, '7l')).toBe('NONE');
    expect(await statusOfFetch('store-2', record.id, '7l')).toBe(404);

    await upload(seven, content);
    // The spoke pauses between its attempts to send the bytes.
    await pass(20_000);
    expect(await stateOf(hub, '7l')).toBe('LOCAL');
    expect(await download(six, '7l')).toBe(content);
  });

  it("S21: gives nobody bytes through the admin's copy, also if that was moved, until they have come", async () => {
    const { record, fields } = recordFor(content, 'copied.txt');
    const putAsAdmin = async (id: string, file: string | null) => {
      const mutation = 'mutation ($order: OrderInput!) { upsertOrder(order: $order) { __typename } }';
      expect((await hub.ask(mutation, { order: { _id: id, store: id[0], team: 't', file } }, admin)).errors).toEqual(
        [],
      );
    };
    await using spoke = await hub.openSpoke('store-1');
    await forge(spoke, { [record.id]: fields, '1a': orderWith(record.id, '1') });
    await settled();
    expect(await stateOf(hub, '1a')).toBe('NONE');

    await putAsAdmin('7n', record.id);
    for (const id of ['1a', '7n']) await putAsAdmin(id, null);
    await putAsAdmin('7o', record.id);

    expect([await download(hub, '7o'), await statusOfFetch('store-7', record.id, '7o')]).toEqual([
      'ATTACHMENT_UNAVAILABLE',
      404,
    ]);
    await upload(spoke, content);
    await settled();
    expect(await download(seven, '7o')).toBe(content);
  });

  it("S21: stays in the admin's copy, although a spoke claims it too", async () => {
    const plan = await order(hub, '8d', 'the plan');
    await forge(seven, { [plan]: recordFor('the plan', 'a.txt').fields, '7p': orderWith(plan) });
    await settled();
    expect(await stateOf(hub, '7p')).toBe('NONE');

    await hub.ask(
      `mutation { upsertOrder(order: { _id: "8c", team: "t", file: "${plan}" }) { __typename } }`,
      {},
      admin,
    );

    expect(await download(hub, '8c')).toBe('the plan');
  });

  it('S21: is given once the spoke has sent the same bytes, and not for others', async () => {
    await order(eight, '8b', 'the logo');
    await settled();
    expect(await stateOf(hub, '8b')).toBe('LOCAL');
    const { record, fields } = recordFor('the logo', 'a.txt');
    await forge(seven, { [record.id]: fields, '7m': orderWith(record.id) });
    await settled();
    expect(await stateOf(hub, '7m')).toBe('NONE');
    const send = async (body: string, offset = 0) =>
      (await askHub('store-7', `/${record.id}`, 'PATCH', { 'upload-offset': `${offset}` }, body))[0];

    expect([await send('the lie!'), await send('the logo, and more'), await send('', 8)]).toEqual([400, 413, 409]);
    expect([await send('the '), await statusOfFetch('store-7', record.id, '7m')]).toEqual([409, 404]);
    expect([await send('e logo', 2), await download(seven, '7m')]).toEqual([204, 'the logo']);
  });
});

it('S21: a hub forgets what a spoke owes with the attachment, and its other notes once the bytes have come', async () => {
  await using own = await openShops();
  await using spoke = await own.openSpoke('store-7');
  const { record, fields } = recordFor('lost', 'a.txt');
  await forge(spoke, { [record.id]: fields, '7a': orderWith(record.id) });
  await order(spoke, '7b', 'sent');
  await settled();
  expect(await stateOf(own, '7b')).toBe('LOCAL');
  await put(own, '7a', null);

  const has = await collectForMonths(own);

  expect([countAt(own), countAt(own, awaitedCollection), await has('sent')]).toEqual([0, 0, true]);
  await settled();
  expect(countAt(spoke)).toBe(0);
});
