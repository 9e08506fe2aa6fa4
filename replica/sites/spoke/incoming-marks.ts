/** Gathers the chain hashes that the hub's pages bring, and says what a refresh must store of them (S19). */
import { MalformedBytesError } from '../../../common/errors.ts';
import { siteLimits } from '../../../common/limits/linked-sites.ts';
import type { Head } from '../../crdt/version.ts';
import { packMarks, unpackMarks } from '../../log/mark-block.ts';
import type { Prefix } from '../../state/prefix/prefix.ts';
import { hubBlockKey, hubBlockOf, hubBlockPositions, hubMarksIn, marksBeginAfter } from '../hub-marks.ts';
import type { ListedDocument, PageMarks } from '../messages.ts';
import { recordDocument, type Settings } from '../records.ts';

export interface MarksChange {
  readonly documents: readonly ListedDocument[];
  readonly settings: Partial<Settings>;
}

export class IncomingMarks {
  /** For the positions up to the last page's cursor. Undefined: the hub sends no marks. */
  #marks: number[] | undefined;
  /** Whether they follow the stored marks without a gap. */
  #continues = true;

  /** @throws {MalformedBytesError} */
  add({ after, continues, bytes }: PageMarks, cursor: Head): void {
    const count = cursor.position - after;
    if (count < 0 || count > siteLimits.keptMarks) throw new MalformedBytesError('the marks of a page are damaged');
    const marks = continues ? (this.#marks ?? []) : [];
    for (const mark of unpackMarks(Buffer.from(bytes), count)) marks.push(mark);
    // A paused spoke gathers pages for as long as its operator takes.
    const dropped = marks.splice(0, marks.length - siteLimits.pageMarks);
    if (!continues || dropped.length > 0) this.#continues = false;
    this.#marks = marks;
  }

  changeOf(prefix: Prefix, cursor: Head): MarksChange {
    const marks = this.#marks;
    if (marks === undefined) return { documents: [], settings: {} };
    const newAfter = cursor.position - marks.length;
    const storedAfter = this.#continues ? marksBeginAfter(prefix.hub) : undefined;
    const after = Math.max(storedAfter ?? newAfter, cursor.position - siteLimits.keptMarks);
    const documents: ListedDocument[] = [];
    for (let position = newAfter + 1; position <= cursor.position;) {
      const number = hubBlockOf(position);
      const offset = position % hubBlockPositions;
      const block = hubMarksIn(prefix, number).fill(0, offset);
      const index = position - newAfter - 1;
      const added = marks.slice(index, index + hubBlockPositions - offset);
      block.set(added, offset);
      documents.push({ ...hubBlockKey(number), listed: recordDocument(packMarks(block).toString('base64')) });
      position += added.length;
    }
    return { documents, settings: { marks: [after, cursor.mark] } };
  }
}
