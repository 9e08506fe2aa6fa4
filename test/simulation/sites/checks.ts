/** What must hold after each transaction of each log, and for each message that reaches a spoke. */
import assert from 'node:assert/strict';
import { type DocumentName, keyOf } from '../../../replica/crdt/delta.ts';
import { documentExists, showsSame, valueAt } from '../../../replica/crdt/document.ts';
import type { DocumentState } from '../../../replica/crdt/document-node.ts';
import type { Head } from '../../../replica/crdt/version.ts';
import { Scope } from '../../../replica/sites/hub/scope.ts';
import type { Message } from '../../../replica/sites/messages.ts';
import { hubRequestIn, hubRequestsCollection } from '../../../replica/sites/requests/request-records.ts';
import type { SharedCollection } from '../../../replica/sites.ts';
import type { Prefix } from '../../../replica/state/prefix/prefix.ts';

type Documents = ReadonlyMap<string, DocumentName & { readonly state: DocumentState }>;

export const nameOf = ({ log, position, mark }: Head): string => `${log} ${position} ${mark}`;

function documentsOf(prefix: Prefix): Documents {
  const all = ['stock', 'orders'].flatMap((collection) =>
    [...prefix.documents.ids(collection)].flatMap((id) => {
      const state = prefix.state(collection, id);
      return documentExists(state) ? [{ collection, id, state }] : [];
    }),
  );
  return new Map(all.map((document) => [keyOf(document), document]));
}

/** The states that the hub's logs ever had. */
export class HubStates {
  readonly #byHead = new Map<string, Documents>();
  readonly #scopes = new Map<string, Scope>();

  add(head: Head, prefix: Prefix): void {
    this.#byHead.set(nameOf(head), documentsOf(prefix));
  }

  /** S1. Throws if a message tells a spoke of a document that was never in its scope, and that it never wrote. */
  checkMessage(name: string, shared: readonly SharedCollection[], message: Message): void {
    const scope = new Scope({ name, scope: shared });
    if (message.kind === 'welcome') this.#scopes.set(message.scope, scope);
    const checkName = ({ collection, id }: DocumentName) =>
      assert(collection !== 'wages' && !id.startsWith('of-secret'), `${name} has heard of ${collection} ${id}`);
    if (message.kind === 'listing')
      for (const { id } of message.ranges.flatMap(({ digests }) => digests)) checkName({ ...message, id });
    for (const document of message.kind === 'page' ? message.documents : []) {
      const { collection, id, listed } = document;
      checkName(document);
      if (typeof listed === 'string' || collection === 'stock') continue;
      if (collection === hubRequestsCollection) {
        const { counted } = hubRequestIn(listed) ?? {};
        assert(!JSON.stringify(counted?.results ?? []).includes('of-secret'), `${name} has heard of a hidden result`);
        continue;
      }
      const filter = shared.find((one) => one.collection === collection)?.filter;
      const [field, value] = filter?.kind === 'eq' ? ['store', filter.value] : ['spoke', name];
      assert.equal(valueAt(listed, [field]), value, `${collection} ${id} has reached ${name}`);
    }
  }

  /** Throws unless the documents without unconfirmed writes are those of the hub at the spoke's cursor. */
  checkSpoke(prefix: Prefix): void {
    const { hub } = prefix;
    const [theirs, scope] = [hub.cursor && this.#byHead.get(nameOf(hub.cursor)), hub.settings.cursor?.[3]];
    // A log that has grown from another begins with a state that no transaction led to.
    if (hub.cursor?.position === 0) return;
    assert(theirs && scope, 'the cursor names no state of the hub');
    const open = new Set<string>();
    for (let count = hub.settled + 1; count <= hub.newest; count += 1) {
      const delta = hub.record(count)?.delta;
      assert(delta, `the backlog lacks its record ${count}`);
      if (delta.number > hub.number('confirmed', delta.origin))
        for (const document of delta.operations) open.add(keyOf(document));
    }
    const own = documentsOf(prefix);
    for (const key of new Set([...theirs.keys(), ...own.keys()])) {
      const there: ReturnType<Documents['get']> = theirs.get(key);
      const expected: DocumentState | undefined =
        there && this.#scopes.get(scope)?.has(there, there.state) ? there.state : undefined;
      assert(open.has(key) || showsSame(own.get(key)?.state, expected), `${key} is not as the hub had it`);
    }
  }
}
