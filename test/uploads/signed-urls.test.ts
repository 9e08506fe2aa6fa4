/** The signatures of URLs, and the keys that seal them. */
import { randomBytes } from 'node:crypto';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { anonymous } from '../../access/principal.ts';
import { attachmentLimits } from '../../common/limits/attachments.ts';
import { attachmentOf, UploadedFile } from '../../uploads/records/uploaded-file.ts';
import { seal, sealingKeyBytes, unseal } from '../../uploads/signing/sealing.ts';
import { SignedUrls } from '../../uploads/signing/signed-urls.ts';
import { openSiteKeys } from '../../uploads/signing/site-keys.ts';
import { openEmbedded, quiet, temporaryFolder, timers } from '../replica/replicas.ts';

const { record } = attachmentOf(new UploadedFile('0'.repeat(64), 1, 'a', 'a/b'), {});
const attachment = { ...record, through: { collection: 'cars', id: 'vw' } };
const ada = { ...anonymous, subject: 'ada', roles: ['editor'], claims: { sub: 'ada', groups: ['x', 7] } };

/** Signatures of an embedded site whose clock the test sets. */
async function start() {
  const folder = await temporaryFolder();
  let now = Date.now();
  const clock = { ...timers, now: () => now };
  const opened = await openEmbedded(folder.path, 'a', [], { timers: clock });
  const ended = new Map<string, number>();
  const openUrls = async () => {
    const keys = await openSiteKeys({ replica: opened.replica, timers: clock, random: randomBytes, logger: quiet });
    const sessionsEndedAt = (subject: string | undefined) => ended.get(subject ?? '');
    const urls = new SignedUrls({ keys, now: clock.now, reduced: (principal) => principal, sessionsEndedAt });
    return { keys, urls, [Symbol.dispose]: () => urls[Symbol.dispose]() };
  };
  return {
    ended,
    openUrls,
    pass(milliseconds: number) {
      now += milliseconds;
    },
    async [Symbol.asyncDispose]() {
      await opened[Symbol.asyncDispose]();
      await folder[Symbol.asyncDispose]();
    },
  };
}

const refusal = expect.objectContaining({ code: 'FORBIDDEN' });

describe('a sealed text', () => {
  const texts = fc.string({ unit: 'binary' });
  const keys = fc.uint8Array({ minLength: sealingKeyBytes, maxLength: sealingKeyBytes });

  it('opens with its key, and is the same each time', async () => {
    await fc.assert(
      fc.property(texts, keys, (text, key) => {
        expect(unseal(key, seal(key, text))).toBe(Buffer.from(text).toString());
        expect(seal(key, text)).toBe(seal(key, text));
      }),
    );
  });

  it('does not open with another key, nor with any character changed', async () => {
    await fc.assert(
      fc.property(
        texts,
        keys,
        keys,
        fc.nat(),
        fc.constantFrom('A', 'b', '9', '-', '=', ''),
        (text, key, other, at, by) => {
          const sealed = seal(key, text);
          const place = at % sealed.length;
          const altered = `${sealed.slice(0, place)}${by}${sealed.slice(place + 1)}`;
          fc.pre(altered !== sealed && !Buffer.from(key).equals(other));
          expect([unseal(other, sealed), unseal(key, altered)]).toEqual([undefined, undefined]);
        },
      ),
    );
  });
});

describe('the signature of a URL', () => {
  it('names its principal, and the document through which it was made', async () => {
    await using site = await start();
    using opened = await site.openUrls();
    const { principal, through } = opened.urls.check(opened.urls.sign(attachment, ada), attachment.id);
    expect({ ...principal, claims: { ...principal.claims } }).toMatchObject({
      ...ada,
      expiresAtMilliseconds: expect.any(Number),
    });
    expect(through).toEqual(attachment.through);
  });

  it('stays the same for some minutes, and expires later', async () => {
    await using site = await start();
    using opened = await site.openUrls();
    const { urls } = opened;
    const signature = urls.sign(attachment, ada);
    expect(urls.sign(attachment, ada)).toBe(signature);
    site.pass(attachmentLimits.signedUrlMilliseconds);
    expect(urls.check(signature, attachment.id).principal.subject).toBe('ada');
    expect(urls.sign(attachment, ada)).not.toBe(signature);
    site.pass(attachmentLimits.signedUrlMilliseconds);
    expect(() => urls.check(signature, attachment.id)).toThrow(refusal);
  });

  it('is refused for another attachment, and once the sessions of its principal have ended', async () => {
    await using site = await start();
    using opened = await site.openUrls();
    const { urls } = opened;
    const signature = urls.sign(attachment, ada);
    expect(() => urls.check(signature, record.id.replace(/.$/, 'x'))).toThrow(refusal);
    site.ended.set('ada', 1);
    expect(() => urls.check(signature, attachment.id)).toThrow(refusal);
    expect(urls.check(urls.sign(attachment, ada), attachment.id).principal.subject).toBe('ada');
  });

  it('is not sealed for good with the key of a clock that was ahead', async () => {
    await using site = await start();
    using opened = await site.openUrls();
    const wrong = opened.keys.newest;

    site.pass(-365 * attachmentLimits.siteKeyMilliseconds);
    await opened.keys.renew();

    expect(opened.keys.newest).not.toEqual(wrong);
  });

  it('is sealed with a new key each day; the previous key still opens what it sealed', async () => {
    await using site = await start();
    using opened = await site.openUrls();
    const { keys, urls } = opened;
    const [first] = keys.all;
    await keys.renew();
    expect(keys.all).toEqual([first]);

    site.pass(attachmentLimits.siteKeyMilliseconds);
    const signature = urls.sign(attachment, ada);
    await keys.renew();
    expect(keys.all).toHaveLength(2);
    expect(keys.all[1]).toEqual(first);
    expect(urls.check(signature, attachment.id).principal.subject).toBe('ada');

    site.pass(attachmentLimits.siteKeyMilliseconds);
    await keys.renew();
    expect(keys.all).toHaveLength(2);
    expect(keys.all).not.toContainEqual(first);
  });
});
