import { randomBytes } from 'node:crypto';
import { expect, it } from 'vitest';
import { anonymous } from '../../access/principal.ts';
import { AttachmentService } from '../../uploads/service.ts';
import { quiet, timers } from '../replica/replicas.ts';
import { temporaryBlobs } from './fixtures.ts';

it('gives no URL, takes no upload and tells no state before it has started', async () => {
  await using store = await temporaryBlobs();
  const attachments = new AttachmentService({
    id: () => 'a',
    channel: undefined,
    blobs: store.blobs,
    peers: () => [],
    lastWriteAt: () => undefined,
    timers,
    random: randomBytes,
    logger: quiet,
    publicUrl: undefined,
    openSignedUrls: undefined,
    maximumUploadBytes: 1,
  });
  const content = { size: 1, sha256: '0'.repeat(64), filename: undefined, contentType: 'text/plain', metadata: {} };
  const attachment = { id: 'note', ...content, through: undefined };
  const unavailable = expect.objectContaining({ code: 'STORE_UNAVAILABLE' });

  expect(() => attachments.url(attachment, anonymous)).toThrow(unavailable);
  expect(() => attachments.beginUploads(() => {})).toThrow(unavailable);
  expect(() => attachments.resumable).toThrow(unavailable);
  await expect(attachments.state(attachment)).rejects.toThrow(unavailable);
  expect(attachments.isReady).toBe(false);

  await attachments.start();

  expect([attachments.isReady, await attachments.state(attachment)]).toEqual([true, 'NONE']);
  expect(attachments.url(attachment, anonymous)).toBe('/attachments/note');
});
