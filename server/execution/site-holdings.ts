/** Sends a client with a list of addresses to the site that has the documents of its operation. */
import type { Holdings } from '../../access/holdings.ts';
import type { Rights } from '../../access/rights.ts';
import { seen } from '../../access/sight.ts';
import { TidelineError } from '../../common/errors.ts';
import { OutsideScopeError } from '../../common/outside-scope-error.ts';
import { isIdPath } from '../../replica/query/filters/fields.ts';
import type { Filter } from '../../replica/query/filters/filter.ts';
import { implies } from '../../replica/query/filters/implication.ts';
import type { DocumentKey } from '../../replica/query/indexes/document-reader.ts';
import type { Replica } from '../../replica/replica.ts';
import { isSystemCollection } from '../../replica/values/collections.ts';
import type { Path } from '../../replica/values/keypath.ts';
import type { Value } from '../../replica/values/value.ts';
import { decodeGlobalId } from '../../resolvers/global-ids.ts';
import type { HeldPart } from '../../resolvers/sync/held-part.ts';
import { localCollectionsOf, type OperationRequest } from '../operation/request.ts';
import { comparisonsOf, heldPartOf, noKnowledge } from './held-part.ts';

type Site = 'hub' | 'spoke';

/** The error is temporary. A device lets later mutations pass one that `lacks` a document. */
export class OtherSiteError extends TidelineError {
  readonly code: 'STORE_UNAVAILABLE' | 'REPLICA_BEHIND';
  readonly #needs: Site;

  constructor(problem: string, needs: Site, asked: 'read' | 'write') {
    super(`${problem}: try again when the ${needs} can be reached`);
    this.code = asked === 'read' ? 'STORE_UNAVAILABLE' : 'REPLICA_BEHIND';
    this.#needs = needs;
  }

  override get details() {
    return { needs: this.#needs, ...(this.code === 'REPLICA_BEHIND' && { lacks: 'document' }) };
  }
}

/** A spoke refuses a write outside its scope for good, unless the client can take it to the hub. */
export const referredToHub = (error: unknown, request: OperationRequest): unknown =>
  error instanceof OutsideScopeError && localCollectionsOf(request)
    ? new OtherSiteError('this spoke may not take the mutation', 'hub', 'write')
    : error;

export interface HoldingsOptions {
  readonly replica: Replica;
  readonly rights: Rights;
  /** The collections that the device has found to be its spoke's own. They may be empty there now. */
  readonly local: readonly unknown[];
  readonly asked: 'read' | 'write';
}

export const holdingsOf = (options: HoldingsOptions): Holdings =>
  options.replica.hub.status ? new SpokeHoldings(options) : hubHoldings(options);

function hubHoldings({ local }: HoldingsOptions): Holdings {
  const allowed = () => {};
  const checkWrite = (collection: string) => {
    if (local.includes(collection)) throw new OtherSiteError(`${collection} is local to the spoke`, 'spoke', 'write');
  };
  return { checkList: allowed, checkAbsent: allowed, checkUnknown: allowed, checkWrite };
}

/**
 * A mutation may list a collection of which the spoke has a part, and may look for an id that is new. Otherwise a
 * till could not sell without its hub.
 */
class SpokeHoldings implements Holdings {
  readonly #options: HoldingsOptions;
  readonly #parts = new Map<string, HeldPart>();

  constructor(options: HoldingsOptions) {
    this.#options = options;
  }

  checkList(collection: string, filter: Filter | undefined): void {
    const part = this.#partOf(collection);
    if (part === 'none') this.#refuse(collection);
    if (typeof part === 'string' || this.#options.asked === 'write') return;
    const { rights } = this.#options;
    const hasAll = (path: Path, id: Value) => isIdPath(path) && (typeof id !== 'string' || this.#shows(collection, id));
    const found: Filter = { kind: 'and', filters: [comparisonsOf(rights.visible(collection)), comparisonsOf(filter)] };
    if (!implies(found, [part], { ...noKnowledge, hasAll })) this.#refuse(collection);
  }

  checkAbsent(document: DocumentKey): void {
    if (this.#options.asked === 'write') this.checkWrite(document.collection);
    else if (!isGlobalId(document.id)) this.checkUnknown(document);
  }

  checkWrite(collection: string): void {
    if (this.#partOf(collection) === 'none') this.#refuse(collection);
  }

  checkUnknown({ collection }: DocumentKey): void {
    const part = this.#partOf(collection);
    if (part !== 'all' && part !== 'local') this.#refuse(collection);
  }

  #shows(collection: string, id: string): boolean {
    const { replica, rights } = this.#options;
    const { reader } = replica.watches;
    const document = reader.get(collection, id);
    return document ? seen(rights, document, reader) !== undefined : isGlobalId(id);
  }

  #partOf(collection: string): HeldPart {
    const { replica, rights, local } = this.#options;
    if (isSystemCollection(collection)) return 'all';
    const part = this.#parts.getOrInsertComputed(collection, () => heldPartOf(replica, rights, collection));
    return part === 'none' && local.includes(collection) ? 'local' : part;
  }

  #refuse(collection: string): never {
    throw new OtherSiteError(`this spoke may lack documents of ${collection}`, 'hub', this.#options.asked);
  }
}

/** A resolver first tries a global id as an `_id`. */
const isGlobalId = (id: string): boolean => decodeGlobalId(id) !== undefined;
