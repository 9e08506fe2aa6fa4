/**
 * A member's device, which sends the requests of `tideline/client`: a first load, and returns with its last token.
 * Ten thousand share one process, so a device keeps the rows of each scope as a text, and equal texts are one string.
 */
import { deepStrictEqual } from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { BulkReader } from '../../clients/connection/bulk-reader.ts';
import type { SyncEvent } from '../../clients/sync/state.ts';
import { bulkType } from '../../common/bulk-format.ts';
import { patched } from '../../common/json-patch.ts';
import type { ScopeChange, SyncMode } from '../../resolvers/sync/rows.ts';
import { type DeviceKind, type Rows, scopesOf, syncRequestOf } from './device-scopes.ts';
import type { Member } from './member.ts';

const randomKey = (characters: number) => randomBytes(characters / 2).toString('hex');

const texts = new Map<string, string>();
const checkedTexts = new WeakMap<Rows, string>();

function interned(text: string): string {
  if (!texts.has(text)) texts.set(text, text);
  return texts.get(text) ?? text;
}

function changed(text: string, changes: readonly ScopeChange[]): string {
  if (changes.length === 0) return text;
  let byId = JSON.parse(text);
  for (const { initial, rows = [], patches = [], removed = [], differs } of changes) {
    if (differs !== undefined) throw new Error('the server asks a device for a summary: its token did not serve');
    if (initial) byId = {};
    for (const id of removed) delete byId[id];
    for (const { value } of rows) byId[String(value._id)] = value;
    for (const { _id, patch } of patches) byId[_id] = patched(byId[_id], patch);
  }
  return interned(JSON.stringify(byId));
}

export class Device {
  readonly #kind: DeviceKind;
  readonly #client = randomKey(32);
  /** As in the client, each device names its scopes at random. */
  readonly #scopes = Array.from({ length: 5 }, () => ({ key: randomKey(8), text: '{}' }));
  #token: string | undefined;
  #manifest: string | undefined;

  constructor(kind: DeviceKind) {
    this.#kind = kind;
  }

  /** Resolves once the device is live. */
  async open(url: string, member: Member): Promise<void> {
    const isFirst = this.#token === undefined;
    if (isFirst) await this.#load(url, member);
    await member.open(url, [this.#request(member, 'LIVE')]);
    // The server leaves a large return to a load.
    while (member.messages.some((message) => message.includes('"isLast":true'))) {
      member.close();
      await this.#load(url, member);
      await member.open(url, [this.#request(member, 'LIVE')]);
    }
    if (isFirst) this.takeMessages(member);
  }

  /** Applies the whole versions that the socket has brought. */
  takeMessages({ messages }: Member): void {
    const whole = messages.splice(0, 1 + messages.findLastIndex((message) => message.includes('"hasMore":false')));
    this.#take(whole.map((message) => JSON.parse(message).payload.data.sync));
  }

  /** @throws {AssertionError} */
  check(expected: readonly Rows[]): void {
    for (const [place, rows] of expected.entries()) {
      const text = this.#scopes[place]?.text ?? '';
      if (checkedTexts.get(rows) !== text) deepStrictEqual(JSON.parse(text), rows);
      checkedTexts.set(rows, text);
    }
  }

  #take(events: readonly SyncEvent[]): void {
    const changes = events.flatMap((event) => event.changes);
    for (const scope of this.#scopes) {
      const own = changes.filter((change) => change.scope === scope.key);
      scope.text = changed(scope.text, own);
    }
    this.#token = events.at(-1)?.token ?? this.#token;
    this.#manifest = events[0]?.manifest?.hash ?? this.#manifest;
  }

  #request({ team }: Member, mode: SyncMode): object {
    const anew = this.#token === undefined ? { anew: true } : {};
    const scopes = scopesOf(this.#kind, team).map((scope, place) => ({
      key: this.#scopes[place]?.key,
      ...scope,
      ...anew,
    }));
    const device = { scopes, after: this.#token, manifest: this.#manifest, client: this.#client };
    return syncRequestOf(device, { mode, name: randomKey(32) });
  }

  async #load(url: string, member: Member): Promise<void> {
    for (;;) {
      const response = await fetch(url, {
        method: 'POST',
        headers: { 'content-type': 'application/json', authorization: `Bearer ${member.token}`, accept: bulkType },
        body: JSON.stringify(this.#request(member, 'LOAD')),
      });
      const body = new Uint8Array(await response.arrayBuffer());
      if (response.status === 503 || response.status === 429) {
        member.retries += 1;
        await sleep(1_000 * (Number(response.headers.get('retry-after') ?? 1) + Math.random()));
      } else return this.#take(await eventsIn(body));
    }
  }
}

/** @throws {Error} the response does not end with a whole version */
async function eventsIn(body: Uint8Array): Promise<SyncEvent[]> {
  const chunks = [body];
  const reader = new BulkReader(async () => chunks.pop());
  if (!(await reader.begin())) throw new Error(`a load failed: ${await reader.refusal()}`);
  const events: SyncEvent[] = [];
  for (let json = await reader.next(); json !== undefined; json = await reader.next()) {
    const { data, errors } = JSON.parse(json);
    if (errors) throw new Error(`a load failed: ${json}`);
    events.push(data.sync);
  }
  if (events.at(-1)?.hasMore !== false) throw new Error('a load ended before a whole version');
  return events;
}
