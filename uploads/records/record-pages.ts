import { attachmentLimits } from '../../common/limits/attachments.ts';
import { atOnce } from '../../replica/environment/turns.ts';
import { cursorOf } from '../../replica/query/pages/cursor.ts';
import { readPage } from '../../replica/query/pages/page.ts';
import type { Replica } from '../../replica/replica.ts';
import type { View } from '../../replica/view.ts';

export interface RecordPage {
  readonly ids: readonly string[];
  /** Closed when the next page is read. */
  readonly view: View;
}

/** Walks through a system collection in short turns. Each page is as of its own time. */
export async function* recordPages(
  replica: Pick<Replica, 'read' | 'turns'>,
  collection: string,
): AsyncGenerator<RecordPage, void, undefined> {
  let after: string | undefined;
  do {
    using view = replica.read();
    const first = attachmentLimits.attachmentsPerTurn;
    const request = { collection, filter: undefined, order: [], first, after };
    const { documents } = atOnce(readPage(view, request));
    if (documents.length > 0) yield { ids: documents.map(({ id }) => id), view };
    const last = documents.length === first ? documents.at(-1) : undefined;
    after = last && cursorOf(last, []);
    await replica.turns.pause('requests');
  } while (after !== undefined);
}
