/** Examines the blob store of an application, which only its running server can reach. Changes nothing. */
import { asError } from '../../common/as-error.ts';
import { attachmentLimits } from '../../common/limits/attachments.ts';
import type { Finding } from '../../resolvers/inspection.ts';
import type { BlobStore } from '../../uploads/blobs/blob-store.ts';
import { CheckedStore } from '../../uploads/blobs/checked-store.ts';
import { fault, good } from './findings.ts';

const { bucketConnectMilliseconds } = attachmentLimits;

const unusable = (problem: string): Finding =>
  fault(
    `The application's blobStore cannot be used (${problem}): check its service, and test it with describeBlobStore`,
  );

export async function diagnoseBlobStore(store: BlobStore | undefined): Promise<readonly Finding[]> {
  if (store === undefined) return [];
  let timer: ReturnType<typeof setTimeout> | undefined;
  const late = new Promise<Finding>((resolve) => {
    const silent = unusable(`no answer in ${bucketConnectMilliseconds / 1_000} s`);
    timer = setTimeout(() => resolve(silent), bucketConnectMilliseconds);
  });
  try {
    return [await Promise.race([readOne(new CheckedStore(store, () => {})), late])];
  } finally {
    clearTimeout(timer);
  }
}

async function readOne(store: CheckedStore): Promise<Finding> {
  try {
    for await (const { key } of store.list('', 1)) {
      const found = await store.stat(key);
      if (found?.size) await store.bytes(key, { start: 0, end: 0 });
      break;
    }
    return good("The application's blobStore answers");
  } catch (error) {
    return unusable(asError(asError(error).cause ?? error).message);
  }
}
