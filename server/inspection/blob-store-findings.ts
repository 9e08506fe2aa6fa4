/** Examines the blob store of an application, which only its running server can reach. Changes nothing. */
import { asError } from '../../common/as-error.ts';
import { attachmentLimits } from '../../common/limits/attachments.ts';
import type { Finding } from '../../resolvers/inspection.ts';
import type { BlobStore } from '../../uploads/blobs/blob-store.ts';
import { TimedStore } from '../../uploads/blobs/timed-store.ts';
import { fault, good } from './findings.ts';

export async function diagnoseBlobStore(store: BlobStore | undefined): Promise<readonly Finding[]> {
  if (store === undefined) return [];
  // Somebody waits for the findings, so each call gets less time than usual.
  return [await readOne(new TimedStore(store, () => {}, attachmentLimits.bucketConnectMilliseconds))];
}

async function readOne(store: TimedStore): Promise<Finding> {
  try {
    for await (const { key } of store.list('', 1)) {
      const found = await store.stat(key);
      if (found?.size) await store.bytes(key, { start: 0, end: 0 });
      break;
    }
    return good("The application's blobStore answers");
  } catch (error) {
    const { message } = asError(asError(error).cause ?? error);
    return fault(
      `The application's blobStore cannot be used (${message}): check its service, and test it with describeBlobStore`,
    );
  }
}
