/** The hub's end of the connection of one spoke. */

import { siteLimits } from '../../../common/limits/linked-sites.ts';
import { type DocumentName, keyOf } from '../../crdt/delta.ts';
import type { Head, Origin, Position } from '../../crdt/version.ts';
import type { Steps } from '../../environment/turns.ts';
import { spokeOf } from '../../names/spoke-names.ts';
import type { SiteConnection, SiteSocket, Spoke, SpokeStatus } from '../../sites.ts';
import type { Prefix } from '../../state/prefix/prefix.ts';
import type { Formers } from '../../state/prefix/recent-history.ts';
import { appendDirectly, type HubSite } from '../connection/site.ts';
import { Lane, Wire } from '../connection/wire.ts';
import { decodeMessage, kindOf, linkFormat, type Message } from '../messages.ts';
import { Answering } from './answering.ts';
import { SpokeAttachments } from './attachments.ts';
import { compare } from './comparison.ts';
import { judged } from './intake.ts';
import type { Pace } from './pace.ts';
import { Pages } from './pages.ts';
import { Probes } from './probes.ts';
import { Recall } from './recall.ts';
import { Refusals } from './refusals.ts';
import { Scope } from './scope.ts';

/** The requests that an honest spoke may have sent ahead. */
const requestsAtOnce = 10_000;
/** The pages of wanted documents that wait. While there is one, a comparison does not go on. */
const wantedPages = 4;
/** Of a collection and an id together. Those of system collections are the longest. */
const longestNameBytes = 1_024;

export interface SessionParts {
  readonly site: HubSite;
  readonly spoke: Spoke;
  readonly socket: SiteSocket;
  readonly pace: Pace;
  /** Makes `pages` learn the changes of the scope from this turn on. */
  readonly watch: () => void;
}

export class Session implements SiteConnection {
  readonly name: string;
  readonly scope: Scope;
  readonly pages: Pages;
  readonly #site: HubSite;
  readonly #prefix: Prefix;
  readonly #attachments: SpokeAttachments;
  readonly #wire: Wire;
  readonly #requests: Lane;
  /** A comparison may take long, and makes the spoke want documents meanwhile. */
  readonly #wants: Lane;
  readonly #pushes: Lane;
  readonly #pace: Pace;
  readonly #refusals: Refusals;
  readonly #probes: Probes;
  readonly #answering: Answering;
  readonly #watch: () => void;
  readonly #connectedAtMilliseconds: number;
  /** The spoke's origins in the log. */
  readonly #origins = new Set<Origin>();
  #stage: 'new' | 'welcomed' | 'open' = 'new';
  /** The position of the cursor with which the spoke came, if that names this log. */
  #since: Position | undefined;
  #recall: Recall | undefined;

  constructor({ site, spoke, socket, pace, watch }: SessionParts) {
    this.name = spoke.name;
    this.scope = new Scope(spoke, site.state.prefix.documents.implied);
    this.#site = site;
    this.#prefix = site.state.prefix;
    this.#wire = new Wire(socket, site.logger);
    this.#requests = new Lane(this.#wire);
    this.#wants = new Lane(this.#wire);
    this.#pushes = new Lane(this.#wire);
    this.#pace = pace;
    this.#refusals = new Refusals(this.#prefix, spoke.name);
    this.#probes = new Probes(this.#wire, site.timers);
    this.#watch = watch;
    this.#connectedAtMilliseconds = site.timers.now();
    this.#attachments = new SpokeAttachments(this.#prefix, spoke, this.scope);
    this.pages = new Pages(this.#prefix, this.scope, this.#attachments, this.#wire, site.turns);
    this.#answering = new Answering(site, this.#prefix, this.pages);
  }

  get ended(): Promise<string | undefined> {
    return this.#wire.ended;
  }

  get status(): SpokeStatus {
    const { isFollowed: isFollowing, size: waitingDocuments } = this.pages;
    const [name, connectedAtMilliseconds] = [this.name, this.#connectedAtMilliseconds];
    return { name, connectedAtMilliseconds, isFollowing, waitingDocuments, report: this.#probes.report };
  }

  probe(): void {
    if (this.#stage !== 'new') this.#probes.ask();
  }

  end(problem?: string): void {
    this.#wire.end(problem);
  }

  receive(bytes: Uint8Array): void {
    void this.#wire.run(() => {
      const kind = kindOf(bytes);
      const isWrite = kind === 'push' || kind === 'copies';
      const lane = isWrite ? this.#pushes : kind === 'want' || kind === 'follow' ? this.#wants : this.#requests;
      if (this.#isTooMuch(lane, bytes.length)) this.#wire.fail('the spoke sent more at once than a hub takes');
      // Documents may take much memory, so the hub decodes only those that it has asked for.
      const message = kind === 'page' || (kind === 'copies' && !this.#recall) ? undefined : decodeMessage(bytes);
      if (message?.kind === 'took') this.pages.taken(message.messages);
      else if (message?.kind === 'probed') this.#probes.answered(message);
      else if (message?.kind === 'ended') this.#wire.end(message.problem.slice(0, 1_000), false);
      else
        lane.add(bytes.length, async () => {
          await this.#pace.take(bytes.length, message?.kind === 'push' ? message.deltas.length : 0);
          // This replica reads its log to the end first, so that it is not behind the one that served the spoke before.
          if (kind === 'hello' || kind === 'check' || kind === 'open') await this.#site.follower.catchUp();
          this.#wire.check();
          await this.#answer(message);
        });
    });
  }

  /** Whether a message exceeds what a spoke may send, alone or with its unanswered ones (S22). */
  #isTooMuch(lane: Lane, bytes: number): boolean {
    const { pushMessageBytes, pushesAtOnce, unansweredBytes, messageBytes } = siteLimits;
    if (lane === this.#pushes)
      return bytes > pushMessageBytes || lane.size > pushesAtOnce || lane.bytes > unansweredBytes;
    return bytes > messageBytes || lane.size > requestsAtOnce || lane.bytes > 4 * messageBytes;
  }

  async #answer(message: Message | undefined): Promise<void> {
    const [wire, pages, stage] = [this.#wire, this.pages, this.#stage];
    if (message?.kind === 'hello' && stage === 'new') this.#welcome(message);
    else if (message?.kind === 'push' && stage !== 'new') await this.#take(message);
    else if (message?.kind === 'check' && stage === 'welcomed') this.#check(message);
    else if (message?.kind === 'open' && stage === 'welcomed') await this.#open(message);
    else if (message?.kind === 'compare' && stage === 'open' && !pages.isFollowed) {
      const { collection, ranges } = message;
      for (const { after, upTo = '' } of ranges) for (const id of [after, upTo]) this.#checkName({ collection, id });
      const [prefix, since] = [this.#prefix, this.#since];
      await compare({ prefix, scope: this.scope, pages, wire, turns: this.#site.turns, since }, message);
    } else if (message?.kind === 'want' && stage === 'open') {
      await wire.until(() => pages.size < wantedPages * siteLimits.pageDocuments);
      for (const document of message.documents) pages.add(this.#checkName(document));
    } else if (message?.kind === 'copies') {
      await this.#recall?.take(message);
      wire.send({ kind: 'returned' });
    } else if (message?.kind === 'follow' && stage === 'open') pages.follow();
    else if (message?.kind === 'ask')
      for (const token of message.tokens) void wire.run(() => this.#answering.answer(token));
    else wire.fail('the spoke sent a message out of its turn');
  }

  #checkName(document: DocumentName): DocumentName {
    if (Buffer.byteLength(keyOf(document)) > longestNameBytes) this.#wire.fail('the spoke sent too long an id');
    return document;
  }

  #welcome({ format }: Message<'hello'>): void {
    if (format !== linkFormat)
      this.#wire.fail(`the spoke links in format ${format}, and the hub in ${linkFormat}: upgrade the older one`);
    if (this.#prefix.hub.revision !== '') this.#wire.fail('the hub is a spoke itself: link to its hub');
    const { collections, hash, filters } = this.scope;
    const shared = collections.map(({ collection }) => collection);
    const writable = shared.filter((collection) => this.scope.get(collection)?.mayWrite);
    this.#stage = 'welcomed';
    this.#wire.send({
      kind: 'welcome',
      name: this.name,
      scope: hash,
      shared,
      writable,
      filters,
      confirmed: this.#numbers(),
    });
  }

  #numbers(): ReadonlyMap<Origin, number> {
    const numbers = new Map([...this.#prefix.origins].filter(([origin]) => spokeOf(origin) === this.name));
    for (const origin of numbers.keys()) this.#origins.add(origin);
    return numbers;
  }

  #has({ log, position, mark }: Head): boolean {
    return this.#prefix.history.has(log, position, mark);
  }

  /** Undefined unless the present log has this version. */
  #positionOf(version: Head | undefined): Position | undefined {
    return version?.log === this.#prefix.head.log && this.#has(version) ? version.position : undefined;
  }

  /** Tells the spoke whether this log has its cursor, and for which origins it has lost writes (S15). */
  #check({ cursor, seen }: Message<'check'>): void {
    const own = Array.from(seen.keys(), (origin) => [origin, this.#prefix.origins.get(origin) ?? 0] as const);
    const lower = new Map(own.filter(([origin, number]) => number < (seen.get(origin) ?? 0)));
    const hasCursor = cursor !== undefined && this.#has(cursor);
    this.#recall ??= Recall.of({ ...this.#writing, site: this.#site });
    this.#wire.send({ kind: 'checked', hasCursor, lower, isRecalled: this.#recall !== undefined });
  }

  async #open({ cursor, wantsMarks }: Message<'open'>): Promise<void> {
    this.#stage = 'open';
    if (wantsMarks) this.pages.marksUpTo = this.#positionOf(wantsMarks.after) ?? 'none';
    if (cursor?.log === this.#prefix.head.log) this.#since = cursor.position;
    this.#watch();
    for (const [origin, number] of this.#numbers()) this.pages.confirm(origin, number);
    const changed = cursor && this.#changedSince(cursor);
    if (changed) {
      this.pages.continuedAt = cursor.position;
      await this.#site.turns.inBackground(this.#continue(changed));
    }
    this.#wire.send({ kind: 'opened', continues: changed !== undefined });
    void this.#wire.run(() => this.pages.send());
  }

  /**
   * The documents that changed since a cursor, by collection. Undefined if the recent history does not reach that far
   * (S10).
   */
  #changedSince(cursor: Head): ReadonlyMap<string, Formers> | undefined {
    const { recent } = this.#prefix;
    if (this.#positionOf(cursor) === undefined) return undefined;
    const changed = new Map<string, Formers>();
    for (const { collection } of this.scope.collections) {
      const formers = recent.since(this.scope.sourceOf(collection), cursor.position);
      if (formers === undefined) return undefined;
      changed.set(collection, formers);
    }
    return changed;
  }

  *#continue(changed: ReadonlyMap<string, Formers>): Steps<void> {
    const { documents } = this.#prefix;
    for (const [collection, formers] of changed)
      for (const [id, [first, ...later]] of formers) {
        const name = { collection, id };
        const present = documents.peek(this.scope.sourceOf(collection), id);
        const isHeld = this.scope.has(name, first.state);
        let wasIn = isHeld;
        for (const state of [...later.map((former) => former.state), present]) {
          const isIn = this.scope.has(name, state);
          if (state && isIn) this.pages.writers.note(collection, state, !wasIn);
          wasIn = isIn;
          yield;
        }
        if (isHeld || wasIn) this.pages.add(name);
      }
  }

  get #writing() {
    return { prefix: this.#prefix, spoke: this.name, scope: this.scope, attachments: this.#attachments };
  }

  /** Checks the writes that a spoke has pushed, and appends them to the log. */
  async #take(push: Message<'push'>): Promise<void> {
    const { timers, turns } = this.#site;
    const { pushTransactions, origins } = siteLimits;
    if (push.deltas.length > pushTransactions) this.#wire.fail('the spoke sent more at once than a hub takes');
    const prefix = this.#prefix;
    const intake = { ...this.#writing, collections: this.#site.hubCollections(), now: timers.now() };
    const deltas = await turns.inBackground(judged(intake, push));
    for (const { origin } of deltas) this.#origins.add(origin);
    if (this.#origins.size > origins) this.#wire.fail(`the spoke has more than ${origins} origins: give it a new name`);
    if (!(await turns.inBackground(this.#refusals.makeRoom(deltas))))
      this.#wire.fail('the hub keeps no further refused writes of this spoke: dismiss some at the hub');
    this.#wire.check();
    if (deltas.length > 0 && !(await appendDirectly(this.#site, prefix, deltas, push.isOverdue)))
      this.#wire.fail('the hub has lost writes that the spoke no longer keeps: restore the hub, or accept the loss');
    this.#wire.send({ kind: 'pushed' });
  }
}
