/** S12. Appends refreshes to a spoke's log, each after the one before it. */
import { LogUnavailableError, MalformedBytesError, TransactionConflictError } from '../../../common/errors.ts';
import type { Delta, Numbers, WireOperation } from '../../crdt/delta.ts';
import { stampsInNode } from '../../crdt/document.ts';
import type { Origin } from '../../crdt/version.ts';
import { noOthers } from '../../crdt/version.ts';
import type { Steps } from '../../environment/turns.ts';
import { contextAfter, spokeOf } from '../../names/spoke-names.ts';
import type { Prefix } from '../../state/prefix/prefix.ts';
import { isMissedIfLost } from '../../values/collections.ts';
import { appendDirectly, type OwnSite } from '../connection/site.ts';
import type { CursorNumbers } from '../cursor-numbers.ts';
import { decodeMessage, encodeMessage, type ListedDocument, type Message } from '../messages.ts';
import { incomingKey, recordDocument, recordIn, type Settings } from '../records.ts';
import { changedShards } from './stored-numbers.ts';

/** Refreshes have an origin of their own, whose numbers are never used twice. */
export interface Numbering {
  readonly origin: Origin;
  last: number;
}

export interface Change {
  readonly documents?: readonly ListedDocument[];
  readonly settings?: Partial<Settings>;
  readonly confirmed?: Numbers;
  readonly checked?: Numbers;
  /** S15. The hub's numbers of the origins whose later writes no longer count as seen. */
  readonly lowered?: Numbers;
  readonly atCursor?: CursorNumbers;
}

/** For the readers of the log, who tell a removal by its operation. */
const removal: readonly WireOperation[] = [{ kind: 'remove', path: [], floors: [] }];

/** A page in `__incoming`. @throws {MalformedBytesError} */
export function storedPage({ documents }: Prefix, number: number): Message<'page'> {
  const { collection, id } = incomingKey(number);
  const text = recordIn(documents.peek(collection, id));
  const page = typeof text === 'string' ? decodeMessage(Buffer.from(text, 'base64')) : undefined;
  if (page?.kind !== 'page') throw new MalformedBytesError(`the page ${number} of a refresh is damaged`);
  return page;
}

/** Raises the numbers to the highest dots of the documents, and returns them. */
function raisedBy(documents: readonly ListedDocument[], highest: Map<Origin, number>): Numbers {
  for (const { collection, listed } of documents) {
    if (typeof listed === 'string' || !isMissedIfLost(collection)) continue;
    for (const { origin, number } of stampsInNode(listed.root))
      if (number > (highest.get(origin) ?? 0)) highest.set(origin, number);
  }
  return highest;
}

export class Refreshes {
  readonly #site: OwnSite;
  readonly #prefix: Prefix;
  readonly #numbering: Numbering;
  #revision: string;

  constructor(site: OwnSite, numbering: Numbering) {
    this.#site = site;
    this.#prefix = site.state.prefix;
    this.#numbering = numbering;
    this.#revision = this.#prefix.hub.revision;
  }

  /** @throws {TransactionConflictError} it is void @throws as `appendDirectly` does */
  async append({
    documents: given = [],
    settings: changed = {},
    confirmed = noOthers,
    checked = noOthers,
    lowered = noOthers,
    atCursor,
  }: Change) {
    const prefix = this.#prefix;
    const settings = prefix.hub.settings.voidsSecondRuns ? changed : { ...changed, voidsSecondRuns: true };
    const seen = this.#seenIn(given, lowered);
    const shards = atCursor ? await this.#site.turns.inBackground(changedShards(prefix, atCursor, seen)) : [];
    const documents = [...given, ...shards];
    const { origin } = this.#numbering;
    const number = ++this.#numbering.last;
    const revision = `${origin} ${number}`;
    const listed = documents.map((document) => document.listed);
    const delta: Delta = {
      ...{ origin, number, context: contextAfter(prefix.origins.get(origin) ?? 0), time: this.#site.clock.tick() },
      operations: documents.map(({ collection, id, listed }) => ({
        ...{ collection, id },
        operations: typeof listed === 'string' ? removal : [],
      })),
      refresh: { after: this.#revision, revision, settings, confirmed, checked, seen, listed },
    };
    if (!(await appendDirectly(this.#site, prefix, [delta])))
      throw new LogUnavailableError('the log did not take a refresh', true);
    if (prefix.hub.revision !== revision)
      throw new TransactionConflictError('another refresh or an old write came first');
    this.#revision = revision;
  }

  /** Keeps documents as the next page in `__incoming`. */
  store(documents: readonly ListedDocument[]): Promise<void> {
    const { stored } = this.#prefix.hub.settings;
    const page = encodeMessage({
      kind: 'page',
      documents,
      untouched: [],
      end: undefined,
      atCursor: undefined,
      marks: undefined,
    });
    const listed = recordDocument(Buffer.from(page).toString('base64'));
    return this.append({ documents: [{ ...incomingKey(stored), listed }], settings: { stored: stored + 1 } });
  }

  /** By origin, the highest number in the stored pages. */
  *storedNumbers(): Steps<Numbers> {
    const highest = new Map<Origin, number>();
    for (let page = 0; page < this.#prefix.hub.settings.stored; page += 1) {
      raisedBy(storedPage(this.#prefix, page).documents, highest);
      yield;
    }
    return highest;
  }

  /** Deletes the stored pages. The last goes first, so the rest stays valid if the connection ends. */
  async dropStored(): Promise<void> {
    for (let stored = this.#prefix.hub.settings.stored - 1; stored >= 0; stored -= 1)
      await this.append({ documents: [{ ...incomingKey(stored), listed: 'REMOVED' }], settings: { stored } });
  }

  /** Installs the stored pages of a large refresh, if there is one. */
  async place(): Promise<void> {
    const { hub } = this.#prefix;
    for (let { placing } = hub.settings; placing; { placing } = hub.settings) {
      const [next, count] = placing;
      const documents = [
        ...storedPage(this.#prefix, next).documents,
        { ...incomingKey(next), listed: 'REMOVED' } as const,
      ];
      const settings = { placing: next + 1 < count ? ([next + 1, count] as const) : null };
      await this.append({ documents, settings });
    }
  }

  #seenIn(documents: readonly ListedDocument[], lowered: Numbers): Numbers {
    const { hub } = this.#prefix;
    const seen = new Map(lowered);
    for (const [origin, number] of raisedBy(documents, new Map()))
      if (number > (lowered.get(origin) ?? hub.number('seen', origin))) seen.set(origin, number);
    // `confirmed` has the spoke's own.
    for (const origin of seen.keys()) if (spokeOf(origin) === hub.settings.name) seen.delete(origin);
    return seen;
  }
}
