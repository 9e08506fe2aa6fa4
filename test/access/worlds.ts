/**
 * Two sites that differ only in what one reader may not see. They have the same clock and the same chance, and each
 * write happens in both, so whatever the reader is told must be equal to the byte: tokens, cursors, errors and times,
 * too. Only the order of keys is left aside, as that of a document's members tells in which order they were written.
 */
import { existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { setImmediate, setTimeout } from 'node:timers/promises';
import { anonymous } from '../../access/principal.ts';
import { allRights, type Rights } from '../../access/rights.ts';
import { pathsOf } from '../../access/rule-filter.ts';
import { isVisible, maskedIn } from '../../access/sight.ts';
import { showsSame } from '../../replica/crdt/document.ts';
import type { OrderField } from '../../replica/query/filters/order.ts';
import { isPath, withoutHidden } from '../../replica/query/hidden-fields.ts';
import type { DocumentReader } from '../../replica/query/indexes/document-reader.ts';
import { cursorOf } from '../../replica/query/pages/cursor.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { DocumentWriter } from '../../replica/transaction.ts';
import { canonicalJson } from '../../replica/values/canonical-json.ts';
import { objectFromJson } from '../../replica/values/json.ts';
import { formatKeypath, type Path } from '../../replica/values/keypath.ts';
import { Subscription } from '../../server/subscriptions/subscription.ts';
import { timers } from '../replica/replicas.ts';
import { writtenDocument } from '../resolvers/written-document.ts';
import { type Api, openApi } from '../schema/api.ts';
import { TestReader } from '../server/subscriptions/test-reader.ts';
import { uploadPhotos } from './photos.ts';
import { itemsWithoutRules, type Reader } from './random-readers.ts';
import type { Request } from './requests.ts';
import { operator, rightsOfAll } from './rights.ts';

const isCounter = (path: Path) => itemsWithoutRules.isCounter('items', path);

export type Fields = Readonly<Record<string, unknown>>;
export type Variables = Readonly<Record<string, unknown>>;

/** When the reader made a write. */
export interface Earlier {
  readonly writesAgo: number;
  readonly secondsAgo: number;
}

interface Site {
  readonly api: Api;
  readonly chance: Chance;
}

/** One subscription, open in both sites, and its events there. */
interface Watched {
  readonly readers: readonly TestReader[];
  readonly subscriptions: readonly Subscription[];
  readonly isSlow: boolean;
  readonly query: string;
  readonly variables: Variables;
  /** Of the last event. */
  token: unknown;
}

/** In memory where that is possible, as each write waits for the disk. */
const parentFolder = existsSync('/dev/shm') ? '/dev/shm' : tmpdir();

export class Worlds implements AsyncDisposable {
  readonly #sites: readonly Site[];
  readonly #setting: Setting;
  #watched: Watched[] = [];
  /** After each write of others. */
  readonly #tokens: string[] = [];

  private constructor(sites: readonly Site[], setting: Setting) {
    this.#sites = sites;
    this.#setting = setting;
  }

  static async open(definitions = itemsWithoutRules): Promise<Worlds> {
    const setting: Setting = { now: 1_700_000_000_000, reader: { principal: anonymous, rights: allRights } };
    const open = async (): Promise<Site> => {
      const chance = new Chance();
      const api = await openApi(definitions, {
        timers: { ...timers, now: () => setting.now },
        random: (bytes) => chance.bytes(bytes),
        rightsOf: rightsOfAll(() => setting.reader.rights),
        warns: true,
        // A busy machine must not put off an event in one site alone, as it shows what is behind
        // references at that time.
        turnMilliseconds: Number.POSITIVE_INFINITY,
        parentFolder,
      });
      await uploadPhotos(api);
      return { api, chance };
    };
    return new Worlds([await open(), await open()], setting);
  }

  /** Removes everything, for another reader. */
  async begin(reader: Reader): Promise<void> {
    await this.#write((writer) => {
      for (const name of ['items', 'shares']) for (const { id } of [...writer.all(name)]) writer.remove(name, id);
      // One site may have had nothing to remove.
      return false;
    });
    this.#setting.reader = reader;
  }

  /** The second site gets other fields wherever the reader does not see them. */
  async put(id: string, fields: Fields, others: Fields | undefined): Promise<void> {
    const unlike = this.#unlike(id, fields, others);
    await this.#write((writer, site) => put(writer, id, site === 0 ? fields : unlike));
  }

  async remove(id: string): Promise<void> {
    await this.#write((writer) => writer.remove('items', id));
  }

  /**
   * Shares an item with Ann, or with somebody who is another in each site. Nothing happens if this would show the reader
   * an item that differs, or a field of it.
   */
  async share(id: string, isWithAnn: boolean): Promise<void> {
    const { rights } = this.#setting.reader;
    const [one, other] = this.#sites.map(({ api }) => {
      using view = api.replica.read();
      const document = view.get('items', id);
      return document && withoutHidden(document, rights.hidden('items')).state;
    });
    if (!showsSame(one, other)) return;
    await this.#write((writer, site) => {
      writer.upsert('shares', id, { item: id, user: isWithAnn ? 'ann' : `user ${site}` }, 'MERGE', () => false);
      return true;
    });
  }

  /** Counts other amounts wherever the reader does not see them, and nothing if they are 0. */
  async count(id: string, by: number, other: number): Promise<void> {
    const { rights } = this.#setting.reader;
    await this.#write((writer, site) => {
      const document = writer.get('items', id);
      if (document === undefined) return false;
      const isUnknown = unknownFields(rights, document, writer).some(([key]) => key === 'likes');
      const isTold = isVisible(rights, document, writer) && !isUnknown;
      const amount = site === 0 || isTold ? by : other;
      if (amount === 0) return false;
      writer.update('items', id, [{ kind: 'increment', path: ['likes'], by: amount }], isCounter);
      return true;
    });
  }

  /** The cursor of a document that the reader may not see, as of the first site. */
  cursorOf(id: string, order: readonly OrderField[]): string | undefined {
    using view = this.#sites[0]?.api.replica.read();
    const document = view?.get('items', id);
    return document && cursorOf(document, order);
  }

  /** The reader asks both sites. @throws {Error} if the answers differ */
  async ask(query: string, variables: Variables, earlier?: Earlier): Promise<unknown> {
    const causality = earlier && {
      basedOn: this.#tokens.at(-earlier.writesAgo) ?? '',
      writtenAt: this.#setting.now - earlier.secondsAgo * 1_000,
    };
    this.#tick();
    const { principal } = this.#setting.reader;
    const answers = [];
    for (const { api } of this.#sites) {
      const answer = await api.as(principal, causality).answer(query, variables);
      answers.push(canonicalJson(JSON.parse(JSON.stringify(answer))));
    }
    equal(answers, query, variables);
    await this.#compareEvents();
    return JSON.parse(answers[0] ?? '');
  }

  /**
   * The admin, who sees everything, subscribes to the same: their subscriptions must not be shared.
   * @param isSlow whether the reader reads its events only when `read` is called
   */
  async subscribe({ query, variables }: Request, isSlow: boolean): Promise<void> {
    this.#tick();
    const readers: TestReader[] = [];
    const subscriptions: Subscription[] = [];
    const refusals: string[] = [];
    for (const { api } of this.#sites) {
      const reader = new TestReader(isSlow ? { unsentBytes: 1 } : {});
      const shown = await api.as(operator).open(query, variables, new TestReader());
      const opened = await api.as(this.#setting.reader.principal).open(query, variables, reader);
      readers.push(reader);
      subscriptions.push(...[shown, opened].filter((one) => one instanceof Subscription));
      refusals.push(opened instanceof Subscription ? 'opened' : JSON.stringify(opened));
    }
    equal(refusals, query, variables);
    if (refusals[0] === 'opened') {
      this.#watched.push({ readers, subscriptions, isSlow, query, variables, token: variables.after });
    } else for (const subscription of subscriptions) subscription.leave();
    await this.#compareEvents();
  }

  /** Ends all subscriptions, and returns what they asked for, each with the token of its last event. */
  async leave(): Promise<readonly Request[]> {
    await this.read();
    return this.#watched.splice(0).map(({ subscriptions, query, variables, token }) => {
      for (const subscription of subscriptions) subscription.leave();
      return { query, variables: { ...variables, after: token } };
    });
  }

  /** Lets slow readers read. */
  async read(): Promise<void> {
    for (const watched of this.#watched) await this.#eventsOf(watched);
  }

  async end(): Promise<void> {
    await this.leave();
  }

  /** Replaces a pair of sites whose answers differed: later differences could follow from the first. */
  static async reopened(broken: Worlds): Promise<Worlds> {
    await broken[Symbol.asyncDispose]();
    return Worlds.open();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { api } of this.#sites) await api[Symbol.asyncDispose]();
  }

  #tick(): void {
    this.#setting.now += 1_000;
    for (const { chance } of this.#sites) chance.seed = this.#setting.now;
  }

  /** One transaction in each site, even where there is nothing to write. */
  async #write(write: (writer: DocumentWriter, site: number) => boolean): Promise<void> {
    this.#tick();
    for (const [index, { api }] of this.#sites.entries()) {
      const transaction = api.replica.begin();
      transaction.request((writer) => {
        if (!write(writer, index)) put(writer, 'noise', { at: this.#setting.now }, 'noises');
        return [];
      });
      const { token } = await api.replica.commit(transaction);
      if (index === 0) this.#tokens.push(token);
    }
    await this.#compareEvents();
  }

  #unlike(id: string, fields: Fields, others: Fields | undefined): Fields | undefined {
    const { rights } = this.#setting.reader;
    const isSeen = (shown: Fields) => this.#sees(() => writtenDocument('items', id, shown));
    if (!isSeen(fields)) {
      // The reader is told whether a document in sight is removed or gets out of sight.
      if (others === undefined) return this.#sees((view) => view.get('items', id)) ? fields : undefined;
      return isSeen(others) ? fields : others;
    }
    // A40. No reader knows of a field without a definition.
    let unlike: Fields = { ...fields, undeclared: id };
    using view = this.#sites[0]?.api.replica.read();
    const unknown = view ? unknownFields(rights, writtenDocument('items', id, fields), view) : [];
    for (const path of unknown) unlike = copied(unlike, others ?? {}, path);
    return unlike;
  }

  /** As of the first site. */
  #sees(find: (view: DocumentReader) => StoredDocument | undefined): boolean {
    using view = this.#sites[0]?.api.replica.read();
    const document = view && find(view);
    return view !== undefined && document !== undefined && isVisible(this.#setting.reader.rights, document, view);
  }

  async #compareEvents(): Promise<void> {
    for (const watched of this.#watched) if (!watched.isSlow) await this.#eventsOf(watched);
  }

  /** The events since the last call, which must be the same in both sites. */
  async #eventsOf(watched: Watched): Promise<void> {
    const { readers, query, variables } = watched;
    const events: string[][] = readers.map(() => []);
    for (let tries = 0; tries < 100; tries += 1) {
      // What is read of the log comes some turns later.
      await (tries < 3 ? setImmediate() : setTimeout(2));
      for (const [index, reader] of readers.entries()) {
        for (let read = reader.read(); read !== undefined; read = reader.read())
          events[index]?.push(canonicalJson(read.answer));
        if (reader.error !== undefined) events[index]?.push(JSON.stringify(reader.error));
        reader.error = undefined;
      }
      if (tries >= 2 && events[0]?.join() === events[1]?.join()) break;
    }
    equal(
      events.map((told) => told.join('\n')),
      query,
      variables,
    );
    for (const text of events[0] ?? []) {
      const { extensions } = JSON.parse(text);
      watched.token = extensions?.causality?.token ?? watched.token;
    }
  }
}

interface Setting {
  now: number;
  reader: Reader;
}

function equal([first = '', second = '']: readonly string[], query: string, variables: Variables): void {
  if (first === second) return;
  let at = 0;
  while (first[at] === second[at]) at += 1;
  const around = (text: string) => text.slice(Math.max(0, at - 300), at + 100);
  throw new Error(
    `the answers differ\n${around(first)}\n${around(second)}\nto ${query}\nwith ${JSON.stringify(variables)}`,
  );
}

/** The hidden fields of a document, without those of which the rule for readers tells something. */
function unknownFields(rights: Rights, document: StoredDocument, referred: DocumentReader): readonly Path[] {
  const rule = rights.visible('items');
  const judged = rule === undefined ? [] : [...pathsOf(rule)].map(formatKeypath);
  const hidden = [...rights.hidden('items'), ...maskedIn(rights.masks('items'), document, referred)];
  return hidden.filter(isPath).filter((path) => !judged.includes(formatKeypath(path)));
}

/** Replaces each field as a whole, and forgets the likes. @returns false if nothing was to be done */
function put(writer: DocumentWriter, id: string, fields: Fields | undefined, name = 'items'): boolean {
  if (fields === undefined) return writer.remove(name, id);
  const value = objectFromJson(fields, 'document');
  // An upsert brings an evicted document back with all its fields.
  if (writer.get(name, id) === undefined) writer.upsert(name, id, {}, 'MERGE', isCounter);
  const operations = Object.entries(value).map(
    ([key, member]) => ({ kind: 'set', path: [key], value: member, as: undefined }) as const,
  );
  writer.update(name, id, [...operations, { kind: 'remove', path: ['likes'] }], isCounter);
  return true;
}

/** The fields with the value that others have at a path. */
function copied(fields: Fields, others: Fields, [key = '', ...below]: Path): Fields {
  const copy: Record<string, unknown> = { ...fields };
  const other = others[key];
  if (below.length > 0) copy[key] = copied(isFields(copy[key]) ? copy[key] : {}, isFields(other) ? other : {}, below);
  else if (other === undefined) delete copy[key];
  else copy[key] = other;
  return copy;
}

const isFields = (value: unknown): value is Fields => typeof value === 'object' && value !== null;

/**
 * Random bytes that depend on nothing but the seed and what was asked for since. Source: Mulberry32 (Tommy Ettinger).
 */
class Chance {
  seed = 1;

  bytes(count: number): Uint8Array {
    return Uint8Array.from({ length: count }, () => this.#next());
  }

  #next(): number {
    this.seed = (this.seed + 0x6d2b79f5) | 0;
    let bits = Math.imul(this.seed ^ (this.seed >>> 15), 1 | this.seed);
    bits = (bits + Math.imul(bits ^ (bits >>> 7), 61 | bits)) ^ bits;
    return ((bits ^ (bits >>> 14)) >>> 0) & 0xff;
  }
}
