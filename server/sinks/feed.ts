/**
 * `GET /events/<sink>?after=` serves a sink's events at any replica, under the caller's rights: a page as NDJSON,
 * or all that come as server-sent events. The reader keeps the cursor. One that is too old gets HISTORY_UNAVAILABLE.
 */

import { once } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Principal } from '../../access/principal.ts';
import type { Rights } from '../../access/rights.ts';
import { isGranted } from '../../access/rule-list.ts';
import {
  BadUserInputError,
  ForbiddenError,
  HistoryUnavailableError,
  RateLimitedError,
  ReplicaBehindError,
  StoreUnavailableError,
  UnauthenticatedError,
} from '../../common/errors.ts';
import { answerError, answerJson, answerThrown, errorAnswer } from '../../common/http/answers.ts';
import { operationLimits } from '../../common/limits/operations.ts';
import { sinkLimits } from '../../common/limits/sinks.ts';
import { socketLimits } from '../../common/limits/sockets.ts';
import type { Logger } from '../../common/logger.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { ageOf, type Timers } from '../../replica/environment/timers.ts';
import { awaitedErasures } from '../../replica/erasure/tombstones.ts';
import type { EventCursor, SinkEvent } from '../../replica/events.ts';
import type { Replica } from '../../replica/replica.ts';
import { isOpenTo } from '../../resolvers/open-collections.ts';
import type { PresentRoles } from '../execution/present-roles.ts';
import { acceptedTypes, eventStream } from '../http/accept.ts';
import { cookiesByRequest } from '../http/credentials.ts';
import { beginEventStream, ping } from '../http/event-stream.ts';
import { pathOf, searchOf } from '../http/request-target.ts';
import type { FeedHandler } from '../http/routes.ts';
import type { Identity } from '../identity/identity.ts';
import { Alarm, wait } from '../jobs/waiting.ts';
import type { ClientBudget } from '../traffic/client-budget.ts';
import type { Sender } from '../traffic/clients.ts';
import type { Dismissals } from '../traffic/dismissals.ts';
import type { SocketBuffers } from '../traffic/socket-buffers.ts';
import { jsonOfEvent } from './event-json.ts';
import { erasedIn, type MarkOf, openMarks } from './marks.ts';
import { filteredEvent } from './shown-events.ts';
import type { Sink } from './sink.ts';
import type { Sinks } from './sinks.ts';

export interface FeedOptions {
  readonly sinks: Sinks;
  readonly replica: Replica;
  readonly definitions: Definitions;
  readonly identity: Identity;
  readonly roles: PresentRoles;
  readonly rightsOf: (principal: Principal) => Rights;
  /** Why the server reads no documents yet. */
  readonly awaited: () => string | undefined;
  readonly costs: ClientBudget;
  readonly dismissals: Dismissals;
  readonly timers: Timers;
  readonly random: (bytes: number) => Uint8Array;
  readonly logger: Logger;
}

/** One request for events. */
interface Reading {
  readonly sink: Sink;
  readonly sender: Sender;
  readonly limit: number;
  /** Undefined unless the reader asks for marks. */
  readonly markOf: MarkOf | undefined;
  readonly response: ServerResponse;
  /** Rings when the sink has got events. */
  readonly alarm: Alarm;
  /** Aborts when the response closes. */
  readonly signal: AbortSignal;
  /** Must be called after each write. */
  readonly written: () => void;
}

interface Page {
  readonly lines: readonly { readonly cursor: EventCursor; readonly json: string }[];
  /** The place after the page, which is also after the events that the reader does not see. */
  readonly cursor: EventCursor;
}

/** A stream that has caught up rests for so long, so that it does not read once for each write. */
const restMilliseconds = 50;

export class Feed implements FeedHandler {
  readonly #options: FeedOptions;
  /** With their clients. */
  readonly #streams = new Map<ServerResponse, string | undefined>();

  constructor(options: FeedOptions) {
    this.#options = options;
  }

  async answer(request: IncomingMessage, response: ServerResponse, sender: Sender, buffers: SocketBuffers) {
    response.setHeader('Cache-Control', 'no-store');
    try {
      await this.#answer(request, response, sender, buffers);
    } catch (error) {
      if (response.closed) return;
      if (!(error instanceof HistoryUnavailableError)) return answerThrown(response, error, this.#options.logger);
      const { body } = errorAnswer(error.code, 'the events after this cursor are not stored: begin again without it');
      if (response.headersSent) response.end(`event: error\ndata: ${JSON.stringify(body)}\n\n`);
      else answerJson(response, 410, body);
    }
  }

  /** Their clients connect again, to another replica. */
  cutStreams(): void {
    for (const response of this.#streams.keys()) response.destroy();
  }

  async #answer(request: IncomingMessage, response: ServerResponse, sender: Sender, buffers: SocketBuffers) {
    const { sinks, replica, roles, timers, random } = this.#options;
    await roles.ready(sender.principal);
    const sink = sinks.get(pathOf(request).slice('/events/'.length));
    // Nobody learns the names of sinks that are not for them.
    if (sink === undefined || !this.#mayRead(sink, roles.of(sender.principal))) {
      if (sender.principal.subject === undefined && !this.#options.rightsOf(sender.principal).isUnlimited)
        throw new UnauthenticatedError('no sink of this name is open to everybody: send a token, or ADMIN_SECRET');
      return answerError(response, 'NOT_FOUND', 'there is no such sink, or its option `read` does not name you');
    }
    if (!replica.status.ready) throw new StoreUnavailableError('this replica is not ready');
    const awaited = this.#options.awaited() ?? awaitedErasures(replica.watches.reader);
    if (awaited !== undefined) throw new StoreUnavailableError(awaited, {}, 'read');
    const parameters = searchOf(request);
    const limit = limitIn(parameters.get('limit'));
    const markOf = wantsMarks(parameters.get('marks')) ? await openMarks(replica, random) : undefined;
    const resumed = request.headers['last-event-id'];
    const given = (typeof resumed === 'string' && resumed) || parameters.get('after');
    const { oldest, newest } = sink.stored;
    const after = given === 'now' ? newest : given || oldest;
    const closed = new AbortController();
    const buffer = buffers.open(
      {
        get bufferedBytes() {
          return response.writableLength;
        },
      },
      () => response.destroy(),
    );
    const close = () => {
      buffer.close();
      closed.abort();
    };
    if (response.closed) return close();
    response.once('close', close).on('drain', () => buffer.written());
    const alarm = new Alarm(timers, closed.signal);
    using _ = replica.events.watch(sink.definition.name, () => alarm.ring());
    const reading = {
      sink,
      sender,
      limit,
      markOf,
      response,
      alarm,
      signal: closed.signal,
      written: () => buffer.written(),
    };
    const isStream = acceptedTypes(request.headers.accept)[0] === eventStream;
    await (isStream ? this.#stream(reading, after) : this.#sendPage(reading, after));
  }

  #mayRead({ definition: { read } }: Sink, principal: Principal): boolean {
    if (this.#options.rightsOf(principal).isUnlimited) return true;
    return (
      read !== undefined && isGranted(read, { isSignedIn: principal.subject !== undefined, roles: principal.roles })
    );
  }

  async #sendPage(reading: Reading, after: EventCursor): Promise<void> {
    const { lines, cursor } = await this.#page(reading, after);
    reading.response.writeHead(200, { 'Content-Type': 'application/x-ndjson', 'Event-Cursor': cursor });
    reading.response.end(lines.map(({ json }) => `${json}\n`).join(''));
    reading.written();
  }

  async #stream(reading: Reading, after: EventCursor): Promise<void> {
    const { identity, timers, replica } = this.#options;
    const { response, sender, alarm, signal } = reading;
    this.#admit(response, sender.client);
    // Clients reconnect after a stream that breaks off, and then send a new token.
    const cookie = cookiesByRequest.get(response.req);
    using _ = identity.hold({ principal: sender.principal, cookie, refused: () => response.destroy() });
    let [cursor, sentAt] = [after, Number.NEGATIVE_INFINITY];
    while (!signal.aborted) {
      const page = await this.#page(reading, cursor);
      if (!response.headersSent) beginEventStream(response);
      const text = page.lines.map((line) => `id: ${line.cursor}\ndata: ${line.json}\n\n`).join('');
      // A sign of life moves the reader past hidden events, without telling when they came.
      const isDue = ageOf(sentAt, timers) >= socketLimits.signOfLifeMilliseconds;
      if (text !== '' || isDue) {
        sentAt = timers.now();
        const isTaken = response.write(text || `id: ${page.cursor}\n${ping}`);
        reading.written();
        if (!isTaken) await once(response, 'drain', { signal });
      }
      const isAtEnd = page.cursor === cursor;
      cursor = page.cursor;
      if (!isAtEnd) await replica.turns.pause('requests');
      else if (await wait(timers, restMilliseconds, signal)) await alarm.wait(socketLimits.signOfLifeMilliseconds);
    }
  }

  /** @throws {RateLimitedError} @throws {StoreUnavailableError} */
  #admit(response: ServerResponse, client: string | undefined): void {
    const { feedStreams, feedStreamsOfClient } = sinkLimits;
    const own = client === undefined ? 0 : [...this.#streams.values()].filter((other) => other === client).length;
    if (own >= feedStreamsOfClient)
      throw new RateLimitedError(`you have ${own} streams of events open, which is the limit`, 1);
    if (this.#streams.size >= feedStreams)
      throw new StoreUnavailableError(`${feedStreams} streams of events are open here`);
    this.#streams.set(response, client);
    const { dismissals } = this.#options;
    const stream = { dismiss: async () => void response.destroy() };
    dismissals.add(stream);
    response.once('close', () => {
      this.#streams.delete(response);
      dismissals.delete(stream);
    });
  }

  /** @throws {HistoryUnavailableError} @throws {RateLimitedError} */
  async #page(reading: Reading, after: EventCursor): Promise<Page> {
    const { replica, definitions, roles, rightsOf, costs } = this.#options;
    const { sink, sender, markOf } = reading;
    costs.spend(sender.client, 1);
    const events = await this.#read(reading, after);
    const principal = roles.of(sender.principal);
    if (!this.#mayRead(sink, principal)) throw new ForbiddenError('you have lost the role that may read this sink');
    const asker = { definitions, principal };
    const isOpen = ({ collection }: { readonly collection: string }) => isOpenTo(asker, collection);
    const open = events.map((event) => {
      if (event.kind === 'gap') throw new HistoryUnavailableError('events are missing');
      return { ...event, changes: event.changes.filter(isOpen) };
    });
    const rights = rightsOf(principal);
    // The rules may follow references into collections that are closed to the reader.
    const judged = await replica.turns.run(sink.show(events, rights.isUnlimited ? undefined : rights));
    const shown = judged.map((event) => ({ ...event, changes: event.changes.filter(isOpen) }));
    costs.charge(sender.client, events.length + shown.reduce((sum, { changes }) => sum + changes.length, 0));
    const lines = open.flatMap((stored, index) => {
      const [{ cursor }, event] = [stored, shown[index]];
      if (event === undefined) return [];
      const kept = rights.isUnlimited ? (filteredEvent(event, sink.definition)?.changes ?? []) : event.changes;
      const changes = markOf ? kept.map((change) => ({ ...change, mark: markOf(change) })) : kept;
      const erased = erasedIn(stored).filter(({ collection }) => sink.definition.collections.includes(collection));
      // Their order would tell which document owned which.
      const erasedMarks = markOf && erased.length > 0 ? erased.map(markOf).sort() : undefined;
      if (changes.length === 0 && erasedMarks === undefined) return [];
      // No rule says who may know the author of a write, so only the author does.
      const subject = rights.isUnlimited || event.subject === sender.principal.subject ? event.subject : null;
      return {
        cursor,
        json: JSON.stringify({ ...jsonOfEvent({ ...event, changes }, definitions), erasedMarks, subject, cursor }),
      };
    });
    return { lines, cursor: events.at(-1)?.cursor ?? after };
  }

  /** Waits a little if another replica, which gave the cursor, is ahead. @throws {ReplicaBehindError} */
  async #read({ sink, limit, alarm, signal }: Reading, after: EventCursor): Promise<readonly SinkEvent[]> {
    const { replica, timers } = this.#options;
    const until = timers.now() + operationLimits.tokenWaitMilliseconds;
    for (;;) {
      const events = replica.events.read(sink.definition.name, after, {
        events: limit,
        bytes: sinkLimits.batchBytes,
      });
      if (events !== undefined) return events;
      if (timers.now() >= until || signal.aborted)
        throw new ReplicaBehindError(1, operationLimits.tokenWaitMilliseconds);
      await alarm.wait(until - timers.now());
    }
  }
}

function wantsMarks(text: string | null): boolean {
  if (text === null || text === 'true' || text === 'false') return text === 'true';
  throw new BadUserInputError('marks', 'must be true or false');
}

function limitIn(text: string | null): number {
  const most = sinkLimits.feedEvents;
  const limit = text === null ? most : Number(text);
  if (Number.isInteger(limit) && limit >= 1 && limit <= most) return limit;
  throw new BadUserInputError('limit', `must be a whole number from 1 to ${most}`);
}
