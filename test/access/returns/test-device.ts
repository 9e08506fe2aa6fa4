/** A device without a socket: it applies the events of `sync`, and resumes as the client does. */
import { expect } from 'vitest';
import type { SyncEvent } from '../../../clients/sync/state.ts';
import { patched } from '../../../common/json-patch.ts';
import { modeDocument } from '../../../common/sync-documents.ts';
import type { ScopeChange, SyncRow } from '../../../resolvers/sync/rows.ts';
import { Subscription } from '../../../server/subscriptions/subscription.ts';
import type { Asking } from '../../schema/api.ts';
import { TestReader } from '../../server/subscriptions/test-reader.ts';
import { there } from '../../servers/there.ts';

export interface Scope {
  readonly key: string;
  readonly collection: string;
  readonly where?: object;
  readonly orderBy?: readonly object[];
  readonly first?: number;
}

interface Held {
  readonly rows: Map<string, SyncRow['value']>;
  /** Undefined if the scope begins anew. */
  after: string | undefined;
}

export class TestDevice {
  /** Since it last opened. */
  changes: ScopeChange[] = [];
  readonly scopes: readonly Scope[];
  readonly #asking: Asking;
  readonly #moreVariables: object;
  readonly #held = new Map<string, Held>();
  #isWhole = false;
  #open: { readonly reader: TestReader; readonly subscription: Subscription } | undefined;

  constructor(asking: Asking, scopes: readonly Scope[], moreVariables = {}) {
    this.#asking = asking;
    this.#moreVariables = moreVariables;
    this.scopes = scopes;
    this.forget();
  }

  get isOpen(): boolean {
    return this.#open !== undefined;
  }

  rowsOf(key: string): Record<string, unknown> {
    return Object.fromEntries(there(this.#held.get(key), 'scope').rows);
  }

  forget(): void {
    this.close();
    for (const { key } of this.scopes) this.#held.set(key, { rows: new Map(), after: undefined });
  }

  /** The server makes each event only once the device has read the last. */
  async open(): Promise<void> {
    if (this.#open) return;
    const reader = new TestReader({ unsentBytes: 1 });
    const scopes = this.scopes.map((scope) => ({ ...scope, after: this.#held.get(scope.key)?.after }));
    const variables = { ...this.#moreVariables, mode: 'LOAD_LIVE', scopes, isShown: false };
    const subscription = await this.#asking.open(modeDocument, variables, reader);
    if (!(subscription instanceof Subscription)) throw new Error(JSON.stringify(subscription));
    this.#open = { reader, subscription };
    this.#isWhole = false;
    this.changes = [];
  }

  close(): void {
    this.#open?.subscription.leave();
    this.#open = undefined;
  }

  /** @returns false if it has the present version, and no event comes */
  async readOne(): Promise<boolean> {
    const { reader } = there(this.#open, 'subscription');
    if (this.#isWhole) await this.#asking.idle();
    if (this.#isWhole && reader.unread.length === 0 && !reader.connection.hasWaiting) return false;
    const answer = await reader.next();
    expect(answer?.errors).toBeUndefined();
    const event: SyncEvent = Object(answer?.data).sync;
    for (const change of event.changes) this.#take(change);
    this.#isWhole = !event.hasMore;
    if (this.#isWhole) for (const held of this.#held.values()) held.after = event.token;
    if (!event.isLast) return true;
    this.close();
    await this.open();
    return true;
  }

  async sync(): Promise<void> {
    await this.open();
    while (await this.readOne());
  }

  #take(change: ScopeChange): void {
    const { scope, initial, rows = [], patches = [], removed = [], after, differs } = change;
    const held = there(this.#held.get(scope), 'scope');
    this.changes.push(change);
    if (initial || differs !== undefined) held.rows.clear();
    for (const id of removed) held.rows.delete(id);
    for (const { value } of rows) held.rows.set(String(value._id), value);
    for (const { _id, patch } of patches) held.rows.set(_id, patched(there(held.rows.get(_id), 'row'), patch));
    if (after !== undefined || differs !== undefined) held.after = after ?? undefined;
  }
}
