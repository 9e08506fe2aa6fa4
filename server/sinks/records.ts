/**
 * What the site knows of a sink's delivery, beside its cursor. These are documents of system collections, so every
 * replica can show them, and an operator's command reaches the replica that delivers.
 */
import { documentValue } from '../../replica/crdt/document.ts';
import { each, type Steps } from '../../replica/environment/turns.ts';
import type { DocumentReader } from '../../replica/query/indexes/document-reader.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { Replica } from '../../replica/replica.ts';
import type { DocumentWriter } from '../../replica/transaction.ts';
import type { ValueObject } from '../../replica/values/value.ts';

/** The event that a sink is stuck at. */
export type Failure = {
  readonly event: string;
  readonly attempts: number;
  readonly problem: string;
  /** The time until which the receiver has asked to be left alone; 0 if it has not. */
  readonly notBefore: number;
};

export type DeadLetter = {
  readonly id: string;
  /** When the sink gave up, in milliseconds since 1970. */
  readonly time: number;
  readonly problem: string;
  /** The event. */
  readonly json: string;
};

/** The notes about one sink. Each is there or not. */
interface Notes {
  readonly failure: Failure;
  readonly pause: { readonly reason: string };
  /** An operator gives up an event. */
  readonly skip: { readonly event: string };
}

const notes = '__deliveries';
export const lettersPrefix = '__deadLetters:';
const noCounter = () => false;
const fieldsOf = (document: StoredDocument | undefined) => document && documentValue(document.state);

/** Writes the records of a sink within a transaction. */
export interface RecordWriter {
  note<Kind extends keyof Notes>(kind: Kind, note: Notes[Kind] & ValueObject): void;
  clear(...kinds: readonly (keyof Notes)[]): void;
  /** Takes its mark away, if it has one. */
  keepLetter(letter: DeadLetter): void;
  /** Marks a letter to be sent again. */
  markLetter(id: string, time: number): void;
  removeLetter(id: string): void;
}

/** The names of the sinks of which the site has a note or a letter. */
export function sinksWithRecords(replica: Replica): ReadonlySet<string> {
  using view = replica.read();
  const withLetters = [...view.collections()].filter((name) => name.startsWith(lettersPrefix));
  return new Set([
    ...withLetters.map((name) => name.slice(lettersPrefix.length)),
    ...Array.from(view.all(notes), ({ id }) => id.slice(0, id.lastIndexOf(' '))),
  ]);
}

export class SinkRecords {
  readonly #replica: Replica;
  readonly #sink: string;
  /** A collection for each sink, whose documents are counted without reading them. */
  readonly #letters: string;
  readonly #marks: string;

  constructor(replica: Replica, sink: string) {
    this.#replica = replica;
    this.#sink = sink;
    this.#letters = `${lettersPrefix}${sink}`;
    this.#marks = `__resends:${sink}`;
  }

  read() {
    using view = this.#replica.read();
    const noteOf = (kind: keyof Notes) => fieldsOf(view.get(notes, `${this.#sink} ${kind}`));
    const [failure, pause, skip] = [noteOf('failure'), noteOf('pause'), noteOf('skip')];
    return {
      failure: failure && failureOf(failure),
      pausedBecause: pause && String(pause.reason),
      skipped: skip && String(skip.event),
      deadLetters: view.count(this.#letters),
      resending: view.count(this.#marks),
    };
  }

  letter(id: string): DeadLetter | undefined {
    using view = this.#replica.read();
    const stored = fieldsOf(view.get(this.#letters, id));
    return stored && { ...summaryOf(id, stored), json: String(stored.json) };
  }

  /** The letters without their events, the oldest first. */
  *letters(): Steps<readonly Summary[]> {
    using view = this.#replica.read();
    return yield* summariesIn(view, this.#letters);
  }

  /** The ids of the letters that are to be sent again, the oldest first. */
  *marked(): Steps<readonly string[]> {
    using view = this.#replica.read();
    return (yield* summariesIn(view, this.#marks)).map(({ id }) => id);
  }

  /** @throws as `Replica.commit` does */
  async write(change: (records: RecordWriter) => void): Promise<void> {
    const transaction = this.#replica.begin();
    try {
      transaction.request((writer) => {
        change(this.#writerOver(writer));
        return [];
      });
      (await this.#replica.commit(transaction)).again?.close();
    } finally {
      transaction.close();
    }
  }

  /** @throws as `Replica.commit` does */
  async removeAll(): Promise<void> {
    const letters = await this.#replica.turns.inBackground(this.letters());
    await this.write((records) => {
      records.clear('failure', 'pause', 'skip');
      for (const { id } of letters) records.removeLetter(id);
    });
  }

  #writerOver(writer: DocumentWriter): RecordWriter {
    const put = (collection: string, id: string, fields: ValueObject) =>
      void writer.upsert(collection, id, fields, 'MERGE', noCounter);
    return {
      note: (kind, note) => put(notes, `${this.#sink} ${kind}`, note),
      clear: (...kinds) => {
        for (const kind of kinds) writer.remove(notes, `${this.#sink} ${kind}`);
      },
      keepLetter: ({ id, ...fields }) => {
        put(this.#letters, id, fields);
        writer.remove(this.#marks, id);
      },
      markLetter: (id, time) => put(this.#marks, id, { time }),
      removeLetter: (id) => {
        for (const collection of [this.#letters, this.#marks]) writer.remove(collection, id);
      },
    };
  }
}

type Summary = Omit<DeadLetter, 'json'>;

const summaryOf = (id: string, { time, problem }: ValueObject): Summary => ({
  id,
  time: Number(time),
  problem: String(problem),
});

const failureOf = ({ event, attempts, problem, notBefore }: ValueObject): Failure => ({
  event: String(event),
  attempts: Number(attempts),
  problem: String(problem),
  notBefore: Number(notBefore),
});

function* summariesIn(reader: DocumentReader, collection: string): Steps<readonly Summary[]> {
  const found: Summary[] = [];
  yield* each(reader.all(collection), ({ id, state }) => found.push(summaryOf(id, documentValue(state))));
  return found.sort((a, b) => a.time - b.time);
}
