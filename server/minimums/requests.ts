/** A transaction asks the deciders of its documents, and remembers their answers for its later runs. */
import { type DocumentName, keyOf } from '../../replica/crdt/delta.ts';
import type { Timers } from '../../replica/environment/timers.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Errand } from '../../replica/transaction.ts';
import { equalValues } from '../../replica/values/value.ts';
import { putRecord, type Read, recordIn, type Tags } from '../../resolvers/constraints/deciders.ts';
import { answersCollection, requestsCollection } from '../../resolvers/constraints/key-requests.ts';
import { Asking, type Question, withdraw } from '../deciders/asking.ts';
import { keyOfMinimums } from '../deciders/minimum-parts.ts';
import { writeEach } from '../deciders/records.ts';
import type { Claim, Grant } from './claims.ts';

export interface Request extends DocumentName {
  readonly decider: string;
  readonly tags: Tags;
  readonly claim: Claim;
}

export interface Answered extends Request {
  readonly request: string;
  /** The place in the claim of an amount that the document lacks. Undefined if the claim is granted. */
  readonly lacking: number | undefined;
}

/** What this site decides, but has granted to writes whose outcome it does not know yet. */
export interface Reserved extends DocumentName {
  readonly grants: readonly Grant[];
}

export const subjectOf = ({ collection, id }: DocumentName): string =>
  `the counters of document ${JSON.stringify(id)} of ${JSON.stringify(collection)}`;

const questionOf = (request: Request): Question => ({ decider: request.decider, subject: subjectOf(request) });

export class Requests {
  readonly #replica: Replica;
  readonly #answers = new Map<string, Answered>();

  constructor(replica: Replica) {
    this.#replica = replica;
  }

  /** Undefined also if the document has moved since, as its former decider has no say any more. */
  answerFor(document: DocumentName, tags: Tags): Answered | undefined {
    const answered = this.#answers.get(keyOf(document));
    return answered && equalValues(answered.tags, tags) ? answered : undefined;
  }

  /** @param from the name of this site */
  errandFor(from: string, requests: readonly Request[], reserved: readonly Reserved[]): Errand {
    let sent: readonly { readonly id: string; readonly request: Request }[] = [];
    const run = async (timers: Timers) => {
      const asking = new Asking(this.#replica, timers, from);
      await asking.awaitLinks(requests.map(questionOf));
      const at = Math.floor(timers.now());
      sent = requests.map((request) => ({ id: asking.nextId(at), request }));
      await writeEach(this.#replica, sent, (writer, { id, request }) => {
        const { collection, tags, claim } = request;
        const fields = { from, at, key: keyOfMinimums(collection), tags, holders: [request.id], claim };
        putRecord(writer, requestsCollection, id, fields);
      });
      for (const { id, request } of sent) {
        const { lacking } = await asking.awaitAnswer(id, questionOf(request), (read) => answerTo(read, id));
        this.#answers.set(keyOf(request), { ...request, request: id, lacking });
      }
      for (const document of reserved)
        await asking.awaitRelease(subjectOf(document), (read) =>
          document.grants.every(({ request }) => read(requestsCollection, request) !== undefined),
        );
    };
    return { run, end: () => withdraw(this.#replica, sent) };
  }
}

function answerTo(read: Read, request: string): Pick<Answered, 'lacking'> | undefined {
  const stored = read(answersCollection, request);
  if (stored === undefined) return undefined;
  const { granted, lacking } = recordIn(stored);
  return { lacking: granted === undefined ? Number(lacking) : undefined };
}
