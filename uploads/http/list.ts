/** Lists for the admin, with one line of JSON for each attachment: GET /attachments, and GET /attachments/unused. */

import type { IncomingMessage, ServerResponse } from 'node:http';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import type { Principal } from '../../access/principal.ts';
import { unusedCollection, unusedMark } from '../../access/unused.ts';
import { ForbiddenError, StoreUnavailableError } from '../../common/errors.ts';
import { awaitedErasures } from '../../replica/erasure/tombstones.ts';
import type { Replica } from '../../replica/replica.ts';
import { attachmentsCollection } from '../../replica/values/collections.ts';
import { attachmentRecord } from '../records/attachments.ts';
import { recordPages } from '../records/record-pages.ts';
import { removalTime } from '../unused.ts';
import type { AttachmentsHandlerOptions } from './handler-options.ts';

/** @param isUnused whether to list only unused attachments @throws {ForbiddenError} the principal is not the admin */
export async function answerList(
  { replica, rightsOf }: AttachmentsHandlerOptions,
  request: IncomingMessage,
  response: ServerResponse,
  principal: Principal,
  isUnused: boolean,
): Promise<void> {
  if (!rightsOf(principal).isUnlimited) throw new ForbiddenError('only the admin may list attachments');
  checkServing(replica);
  response.writeHead(200, { 'Content-Type': 'application/x-ndjson; charset=utf-8', 'Cache-Control': 'no-store' });
  if (request.method === 'HEAD') response.end();
  else await pipeline(Readable.from(lines(replica, isUnused ? unusedCollection : attachmentsCollection)), response);
}

/** A restored site lists no files until it has repeated its erasures: the names of files are personal data too. */
function checkServing(replica: Pick<Replica, 'read'>): void {
  using view = replica.read();
  const awaited = awaitedErasures(view);
  if (awaited !== undefined) throw new StoreUnavailableError(awaited, {}, 'read');
}

async function* lines(
  replica: Pick<Replica, 'read' | 'turns'>,
  collection: string,
): AsyncGenerator<string, void, undefined> {
  for await (const { ids, view } of recordPages(replica, collection)) {
    for (const id of ids) {
      const document = view.get(attachmentsCollection, id);
      const record = document && attachmentRecord(document);
      if (record === undefined) continue;
      const { filename = null, contentType, size, sha256 } = record;
      const mark = unusedMark(view, id);
      const removedAfter = mark === undefined ? null : new Date(removalTime(mark)).toISOString();
      const hasExpired = mark?.hasExpired ?? false;
      yield `${JSON.stringify({ id, filename, contentType, size, sha256, hasExpired, removedAfter })}\n`;
    }
  }
}
