/**
 * One WebSocket of the protocol graphql-transport-ws. graphql-ws handles its life cycle, queries and mutations.
 * Subscriptions are started here instead, as graphql-ws would keep about two kilobytes for each open one.
 */

import type { Socket } from 'node:net';
import type { GraphQLError } from 'graphql';
import { CloseCode, type Context, MessageType, type SubscribePayload } from 'graphql-ws';
import type { WebSocket } from 'ws';
import { anonymous, type Principal } from '../../access/principal.ts';
import { StoreUnavailableError, UnauthenticatedError } from '../../common/errors.ts';
import { socketLimits } from '../../common/limits/sockets.ts';
import { protocolParameter } from '../../common/protocol.ts';
import type { Visitor } from '../../replica/presence/visitor.ts';
import { hasManyDigits } from '../../replica/values/json-text.ts';
import type { Intercept, Transport } from '../execution/interceptor.ts';
import { hasEvents } from '../execution/watched-queries.ts';
import type { Holder } from '../identity/holder.ts';
import type { Identification } from '../identity/identity.ts';
import { isMereRenewal } from '../identity/lasting-claims.ts';
import { requestError } from '../operation/graphql-errors.ts';
import { type OperationRequest, Prepared } from '../operation/request.ts';
import { type Answer, codeOf, type Result, type SecretFinder } from '../operation/result.ts';
import { Connection } from '../subscriptions/connection.ts';
import { readsPrincipal } from '../subscriptions/sharing-key.ts';
import { type Relay, Subscription } from '../subscriptions/subscription.ts';
import { messageHead } from '../subscriptions/web-socket-frames.ts';
import { clientOf } from '../traffic/clients.ts';
import { type Dismissible, untilIdle } from '../traffic/dismissals.ts';
import {
  answeredId,
  authorizationIn,
  credentialsIn,
  mayHaveEvents,
  messageIn,
  namesDocument,
  subscribedId,
  withQuery,
} from './messages.ts';
import { requestIn, sendAnswer } from './operations.ts';
import { serviceRestart, tryAgainLater, WebSocketOutlet } from './outlet.ts';
import { closeAfter, noteFailure, noteTooMany, refusalOf } from './refusals.ts';
import type { SessionOptions } from './session-options.ts';
import { SignsOfLife } from './signs-of-life.ts';

export type SessionContext = Context<Record<string, unknown> | undefined, WebSocketSession>;

/** A prepared operation, or the errors in it. */
type Asked = Prepared | readonly GraphQLError[];

const crowded = 'many clients are connecting: try again in a few seconds';
const idInUse = 'the operation that was completed under this id has not ended';

export class WebSocketSession implements Holder, Dismissible {
  /** Everything is sent through it. */
  readonly outlet: WebSocketOutlet;
  readonly #socket: WebSocket;
  readonly #options: SessionOptions;
  readonly #signsOfLife: SignsOfLife;
  readonly #connection: Connection;
  /** By connection_init, and later by the token in the last ping. */
  identification: Identification = { principal: anonymous };
  /** The newest token that was sent. */
  #authorization: string | undefined;
  /** The number of tokens that came in pings. */
  #renewals = 0;
  /** Set by connection_init. */
  context: SessionContext | undefined;
  /** Passes a message to graphql-ws. */
  handle: ((message: string) => Promise<void>) | undefined;
  /**
   * The ids of running operations, including completed ones that have not ended: graphql-ws would mistake a new
   * operation with such an id for the old one. Each has the `compressUnless` of its answer.
   */
  readonly #executed = new Map<string, SecretFinder | undefined>();
  /** How many of the running operations are subscriptions. */
  #opening = 0;
  /** Resolves once the last subscription that had to wait may start. */
  #admitted: Promise<void> | undefined;
  /** The current message, if JSON.parse may round a number in it. */
  #withManyDigits: string | undefined;
  /** The length of the current message. */
  #characters = 0;
  /** The prepared operation of the current message, if it was parsed here and is left to graphql-ws. */
  #asked: Asked | undefined;
  #visitor: Visitor | undefined;
  /** Watches the roles with which the visitor entered its rooms. */
  #rolesOfVisitor: Disposable | undefined;
  #isDismissed = false;
  /** Whether a subscription has started whose resolvers can read all roles and claims. */
  #hasReadPrincipal = false;

  /** @param stream the stream that ws writes to */
  constructor(socket: WebSocket, stream: Socket, options: SessionOptions) {
    const { elapsed, socketBuffers, address, deflates } = options;
    this.#socket = socket;
    this.#options = options;
    this.outlet = new WebSocketOutlet({
      socket,
      stream,
      socketBuffers,
      deflates,
      ended: (id) => {
        if (this.context !== undefined) delete this.context.subscriptions[id];
      },
      closing: () => this.leaveRooms(),
    });
    this.#connection = new Connection({ outlet: this.outlet, client: clientOf(anonymous, address), elapsed });
    this.outlet.connection = this.#connection;
    this.#signsOfLife = new SignsOfLife(this.outlet, elapsed);
  }

  get principal(): Principal {
    return this.identification.principal;
  }

  get cookie(): Holder['cookie'] {
    return this.identification.cookie;
  }

  /** The client to which the socket is counted: at first its address. */
  get client(): string | undefined {
    return this.#connection.client;
  }

  leaveRooms(): void {
    this.#visitor?.[Symbol.dispose]();
    this.#rolesOfVisitor?.[Symbol.dispose]();
  }

  #visit(id: string): Visitor {
    const { presence, execution } = this.#options;
    this.#visitor ??= presence.visitor(this.principal.subject, this.client);
    this.#rolesOfVisitor ??= execution.roles.hold(execution.roles.of(this.principal), () => this.#restart());
    if (!this.outlet.isOpen) this.leaveRooms();
    // The answer is two messages, and a system call costs more than the move itself.
    if (this.#visitor.isInCrowd && this.#connection.size > 0) this.outlet.postpone(id);
    else this.outlet.cork();
    return this.#visitor;
  }

  /** Called at intervals: disconnects a client that does not read or is gone. */
  look(): void {
    this.#connection.look();
    this.outlet.reportProgress();
    const found = this.#signsOfLife.look();
    if (found === 'ask') this.outlet.ping();
    else if (found === 'leave') this.#socket.terminate();
  }

  /**
   * Answers the running operations, starts no others, and closes with 1012. So an operation that has no answer
   * then was not run, and its client may send it to another replica.
   */
  async dismiss(): Promise<void> {
    const connection = this.#connection;
    this.#isDismissed = true;
    for (const open of this.#subscriptions()) connection.renewToken(open);
    await untilIdle(() => this.outlet.isOpen && (this.#executed.size > 0 || connection.hasWaiting));
    this.outlet.close(serviceRestart.code, serviceRestart.reason);
  }

  /** The user's roles have changed. The mutation that did it may run on this socket, and still gets its answer. */
  #restart(): void {
    queueMicrotask(() => {
      this.leaveRooms();
      if (!this.#isDismissed) void this.dismiss();
    });
  }

  #subscriptions(): readonly Subscription[] {
    return Object.values(this.context?.subscriptions ?? {}).filter((open) => open instanceof Subscription);
  }

  /** Handles a message. @param message the raw text, not yet validated */
  received(message: string): Promise<void> {
    // The connection is closing, so a response could not be sent.
    if (!this.outlet.isOpen || this.#isDismissed) return Promise.resolve();
    const refusal = refusalOf(message, this, this.#options);
    if (refusal !== undefined) {
      this.#refuse(message, refusal);
      return Promise.resolve();
    }
    this.#characters = message.length;
    this.#withManyDigits = hasManyDigits(message) ? message : undefined;
    this.#asked = undefined;
    const isPersisted = namesDocument(message);
    const text = isPersisted ? withQuery(message) : message;
    if ((isPersisted || this.#options.intercept || mayHaveEvents(message)) && this.#hasBegun(text))
      return Promise.resolve();
    return this.handle?.(text) ?? Promise.resolve();
  }

  /**
   * Refuses a message without parsing it: ends its operation with an error if its id is recognised; otherwise closes
   * the connection.
   */
  #refuse(message: string, refusal: GraphQLError): void {
    noteFailure(this.#options, this.principal, refusal.extensions.code);
    const id = subscribedId(message);
    if (id === undefined || !this.context?.acknowledged || id in this.context.subscriptions) {
      this.outlet.close(CloseCode.BadRequest, refusal.message);
      return;
    }
    this.outlet.send(JSON.stringify({ id, type: MessageType.Error, payload: [refusal] }));
  }

  /**
   * Called by graphql-ws for connection_init.
   * @returns false if the connection is refused, and closed
   */
  async connect(context: SessionContext): Promise<boolean> {
    if (!this.checkPlain()) return false;
    if (this.#options.admissions.isCrowded) {
      this.outlet.close(tryAgainLater, crowded);
      return false;
    }
    const found = await this.#identify(context.connectionParams);
    if (found === undefined || !this.outlet.isOpen) return false;
    const { principal } = found;
    const cutOff = this.#options.execution.cutOffErrorFor(principal);
    if (cutOff !== undefined) {
      this.outlet.close(tryAgainLater, cutOff.message);
      return false;
    }
    if (!this.#belongsTo(clientOf(principal, this.#options.address))) {
      noteTooMany(this.#options, principal);
      this.outlet.close(tryAgainLater, 'you have too many connections open here: close some');
      return false;
    }
    this.identification = found;
    this.context = context;
    this.outlet.sendsPieces = this.#options.isTunnel || context.connectionParams?.wantsPieces === true;
    return true;
  }

  /** Counts the socket to this client. @returns false if that has too many */
  #belongsTo(client: string | undefined): boolean {
    const { shares } = this.#options;
    if (client === this.client) return true;
    if (!shares.hasRoom(client)) return false;
    shares.change(this.client, -1);
    shares.change(client, 1);
    this.#connection.client = client;
    return true;
  }

  /** Called by graphql-ws for a ping: a token in it takes the place of the former one. */
  async pinged(payload: Record<string, unknown> | undefined): Promise<void> {
    if (!this.checkPlain()) return;
    if (authorizationIn(payload) === undefined) {
      this.outlet.send(JSON.stringify({ type: MessageType.Pong, payload: payload ?? undefined }));
      return;
    }
    const renewal = ++this.#renewals;
    const found = await this.#identify(payload);
    if (found === undefined) return;
    if (!this.#mayRenewAs(found.principal)) {
      this.outlet.close(CloseCode.Forbidden, 'the new token gives other rights: connect again with it');
      return;
    }
    // An earlier token may take longer to verify.
    if (renewal === this.#renewals) this.identification = found;
    this.outlet.send(JSON.stringify({ type: MessageType.Pong, payload: { authorization: 'accepted' } }));
  }

  /** Open subscriptions keep their first principal, so the new one must not differ in anything that they can read. */
  #mayRenewAs(renewed: Principal): boolean {
    const { execution, intercept } = this.#options;
    if (renewed.subject !== this.principal.subject || !execution.isAlike(renewed, this.principal)) return false;
    const areClaimsRead = this.#hasReadPrincipal || intercept !== undefined;
    return !areClaimsRead || isMereRenewal(this.principal, renewed);
  }

  /** The token no longer counts, or never did. Clients connect again after 4403, but not after 4401. */
  refused({ code, message, isExpired }: UnauthenticatedError): void {
    if (this.outlet.isOpen) noteFailure(this.#options, this.principal, code);
    this.outlet.close(isExpired ? CloseCode.Forbidden : CloseCode.Unauthorized, message);
  }

  /** Closes the connection if the token is refused. */
  async #identify(payload: Record<string, unknown> | undefined): Promise<Identification | undefined> {
    try {
      const credentials = credentialsIn(payload, this.#options, this.#options.identity.isBearerOptional);
      const found = await this.#options.identity.identifySender(credentials);
      this.#authorization = credentials.authorization;
      return found;
    } catch (error) {
      if (error instanceof UnauthenticatedError) {
        this.#options.audit?.refused({ principal: anonymous, address: this.#options.address }, error.code);
        this.refused(error);
      } else if (error instanceof StoreUnavailableError) this.outlet.close(tryAgainLater, error.message);
      else throw error;
      return undefined;
    }
  }

  /**
   * Called by graphql-ws for a message other than an operation.
   * @returns false if it is too long; the connection is then closed
   */
  checkPlain(): boolean {
    if (this.#characters <= socketLimits.plainMessageCharacters) return true;
    const problem = `a message without an operation may have at most ${socketLimits.plainMessageCharacters} characters`;
    this.outlet.close(CloseCode.BadRequest, problem);
    return false;
  }

  /** Called by graphql-ws to start an operation: returns it prepared, and marks its id as running. */
  begin(id: string, payload: SubscribePayload): Asked {
    const asked = this.#asked ?? this.#prepare(this.#requestOf(id, payload));
    return !(asked instanceof Prepared) || this.#takes(id) ? asked : [requestError(idInUse, 'BAD_REQUEST')];
  }

  /** Closes the connection if the id is still in use. */
  #takes(id: string): boolean {
    const isFree = !this.#executed.has(id);
    if (isFree) this.#executed.set(id, undefined);
    else this.outlet.close(CloseCode.SubscriberAlreadyExists, idInUse);
    return isFree;
  }

  /** Runs a query or mutation for graphql-ws. */
  async run(id: string, prepared: Prepared): Promise<Result> {
    const { result, compressUnless } = await this.#run(prepared);
    if (this.#executed.has(id)) this.#executed.set(id, compressUnless);
    return result;
  }

  /** It overtakes no subscription of its socket, which would miss the write. */
  #run(prepared: Prepared): Promise<Answer> {
    const { execution, admissions } = this.#options;
    if (this.#admitted === undefined) return execution.run(prepared);
    if (prepared.operation.definition.operation === 'mutation') admissions.hurry(this.client);
    return this.#admitted.then(() => execution.run(prepared));
  }

  /** Sends a message of graphql-ws. */
  send(text: string): void {
    const id = this.#options.deflates ? answeredId(text) : undefined;
    this.outlet.send(text, id === undefined ? undefined : this.#executed.get(id));
  }

  executed(id: string): void {
    this.#executed.delete(id);
  }

  /** @returns whether the message started a subscription, or went to the plugins; others are left to graphql-ws */
  #hasBegun(text: string): boolean {
    const { context } = this;
    const message = messageIn(text);
    if (message?.type !== MessageType.Subscribe || !context?.acknowledged || message.id in context.subscriptions)
      return false;
    const { id, payload } = message;
    const { intercept } = this.#options;
    const request = this.#requestOf(id, payload);
    if (intercept && 'principal' in request) {
      const transport: Transport = {
        watches: true,
        run: (prepared) => this.#run(prepared),
        subscribe: (prepared, relay) => this.#subscribe(id, prepared, context, relay),
      };
      const client = { authorization: this.#authorization, connectionParams: context.connectionParams };
      return this.#open(id, context, () => intercept(request, transport, client));
    }
    const asked = this.#prepare(request);
    if (!(asked instanceof Prepared) || !hasEvents(asked)) {
      this.#asked = asked;
      return false;
    }
    return this.#open(id, context, async () => {
      const result = await this.#subscribe(id, asked, context);
      return result instanceof Subscription ? result : { result, token: undefined };
    });
  }

  #open(id: string, context: SessionContext, open: () => ReturnType<Intercept>): true {
    if (!this.#takes(id)) return true;
    context.subscriptions[id] = null;
    const opened = (answer: Awaited<ReturnType<Intercept>>) => {
      this.executed(id);
      if (!(answer instanceof Subscription)) {
        if (id in context.subscriptions) sendAnswer(this.outlet, id, answer);
        delete context.subscriptions[id];
      } else if (!(id in context.subscriptions)) answer.leave();
      else if (!answer.isOver) context.subscriptions[id] = answer;
    };
    open()
      .then(opened)
      .catch((err: unknown) => closeAfter(err, '', this.outlet, this.#options.logger));
    return true;
  }

  async #subscribe(id: string, prepared: Prepared, context: SessionContext, relay?: Relay) {
    const { execution, admissions } = this.#options;
    const isWaiting = () => id in context.subscriptions;
    const queued = (admitted: Promise<void>) => {
      this.#admitted = admitted;
      void admitted.then(() => this.#gatherFirstEvents());
    };
    const others = () => this.#subscriptions();
    const restart = () => this.#restart();
    const reader = { connection: this.#connection, id: messageHead(id), isWaiting, restart, queued, others, relay };
    this.#hasReadPrincipal ||= readsPrincipal(prepared.operation);
    this.#opening += 1;
    const isTurnedAway = admissions.isFull && this.#closesInstead(crowded);
    const answer: Result | Subscription = isTurnedAway ? {} : await execution.subscribe(prepared, reader);
    if (!(answer instanceof Subscription) && codeOf(answer) === 'STORE_UNAVAILABLE' && !execution.isServing)
      this.#closesInstead(answer.errors?.[0]?.message ?? '');
    this.#opening -= 1;
    return answer;
  }

  /** The waiting subscriptions of a client start in a row, so their first events can share a system call. */
  #gatherFirstEvents(): void {
    if (this.#opening > 1) this.outlet.gather(this.#options.turns);
  }

  /**
   * Closes a socket without running operations instead of refusing a subscription, because standard clients retry only
   * after a close.
   */
  #closesInstead(problem: string): boolean {
    const hasNothingToLose = this.#connection.size === 0 && this.#executed.size === this.#opening;
    if (hasNothingToLose) this.outlet.close(tryAgainLater, problem);
    return hasNothingToLose;
  }

  #prepare(request: OperationRequest | readonly GraphQLError[]): Asked {
    return 'principal' in request ? this.#options.execution.prepare(request) : request;
  }

  #requestOf(id: string, payload: SubscribePayload): OperationRequest | readonly GraphQLError[] {
    const { principal, client } = this;
    const received = {
      payload,
      protocol: this.context?.connectionParams?.[protocolParameter],
      withManyDigits: this.#withManyDigits,
      running: this.#executed.size + this.#connection.size,
    };
    this.#withManyDigits = undefined;
    return requestIn(received, { principal, client, visitor: () => this.#visit(id) }, this.#options);
  }
}
