/** The messages in which a spoke returns its copies to a hub that has lost writes. */
import { siteLimits } from '../../../common/limits/linked-sites.ts';
import { namedAttachments } from '../../crdt/attachments.ts';
import { documentExists } from '../../crdt/document.ts';
import type { Prefix } from '../../state/prefix/prefix.ts';
import { retainedBytes } from '../../state/prefix/retained-bytes.ts';
import { attachmentsCollection } from '../../values/collections.ts';
import { type PushedRecord, pushedRecord } from '../attachments.ts';
import type { ListedDocument, Message } from '../messages.ts';
import type { LossAudit } from './loss-audit.ts';

/** Each message has the documents as they are when it is asked for. */
export function* copiesIn({ documents: states, hub }: Prefix, audit: LossAudit): Generator<Message<'copies'>> {
  const { pageDocuments, pageBytes } = siteLimits;
  const known = new Map([...hub.numbers('seen'), ...hub.numbers('confirmed')]);
  const names = [...(audit.copies?.values() ?? [])];
  while (names.length > 0) {
    const documents: ListedDocument[] = [];
    const records: PushedRecord[] = [];
    for (let bytes = 0; documents.length + records.length < pageDocuments && bytes < pageBytes;) {
      const name = names.pop();
      if (name === undefined) break;
      const state = states.peek(name.collection, name.id);
      if (!documentExists(state)) {
        if (audit.provesRemoval(name)) documents.push({ ...name, listed: 'REMOVED' });
        continue;
      }
      documents.push({ ...name, listed: state });
      bytes += retainedBytes(state, undefined);
      for (const id of namedAttachments(state)) {
        const record = states.peek(attachmentsCollection, id);
        if (record) records.push(pushedRecord(id, record));
      }
    }
    yield { kind: 'copies', documents, records, known };
  }
}
