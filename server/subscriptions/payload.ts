/** The payload of one event: its result, serialised once for all readers on all transports. */
import type { Rights } from '../../access/rights.ts';
import { taggedFor } from '../../access/token-tags.ts';
import { withoutTag } from '../../replica/names/causality-token.ts';
import { isWorthDeflating } from '../compression/deflated-message.ts';
import type { Result, SecretFinder } from '../operation/result.ts';
import type { SharedBytes } from '../traffic/socket-buffers.ts';
import { PiecedFrames, sharedBytes, WebSocketFrames } from './web-socket-frames.ts';

interface ServerSentEvent {
  readonly bytes: Buffer;
  /** Set if the bytes are so many that their readers must share their cost. */
  readonly shared: SharedBytes | undefined;
}

function serverSentEvent(json: string): ServerSentEvent {
  const bytes = Buffer.from(`event: next\ndata: ${json}\n\n`);
  return { bytes, shared: sharedBytes(bytes) };
}

export class Payload {
  readonly json: string;
  /** For plugins, as the JSON lacks their causes. For a patch, those of the patched result. */
  readonly errors: Result['errors'];
  #webSocketFrames: WebSocketFrames | undefined;
  #deflatedFrames: WebSocketFrames | undefined;
  #pieces: PiecedFrames | undefined;
  #deflatedPieces: PiecedFrames | undefined;
  #serverSentEvent: ServerSentEvent | undefined;

  /** @param json the text of the result, if the caller has it */
  constructor(result: Result, json = JSON.stringify(result)) {
    this.json = json;
    this.errors = result.errors;
  }

  /** The approximate size in each form. */
  get bytes(): number {
    return this.json.length;
  }

  get webSocketFrames(): WebSocketFrames {
    this.#webSocketFrames ??= new WebSocketFrames(this.json);
    return this.#webSocketFrames;
  }

  /** For sockets with permessage-deflate. */
  deflatedFrames(secrets: SecretFinder): WebSocketFrames {
    this.#deflatedFrames ??= this.mayDeflate(secrets) ? new WebSocketFrames(this.json, true) : this.webSocketFrames;
    return this.#deflatedFrames;
  }

  get pieces(): PiecedFrames {
    this.#pieces ??= new PiecedFrames(this.json, false);
    return this.#pieces;
  }

  deflatedPieces(secrets: SecretFinder): PiecedFrames {
    this.#deflatedPieces ??= this.mayDeflate(secrets) ? new PiecedFrames(this.json, true) : this.pieces;
    return this.#deflatedPieces;
  }

  protected mayDeflate(secrets: SecretFinder): boolean {
    return isWorthDeflating(this.json) && !secrets.areIn(this.json);
  }

  get serverSentEvent(): ServerSentEvent {
    this.#serverSentEvent ??= serverSentEvent(this.json);
    return this.#serverSentEvent;
  }
}

/** Is never compressed. */
export class PlainPayload extends Payload {
  protected override mayDeflate(): boolean {
    return false;
  }
}

/** The JSON of an event that users with different rights share. Only the tag of its token differs for each (A7). */
export class TokenPayload extends Payload {
  readonly #pieces: readonly string[];
  /** Undefined if the JSON has no tag. */
  readonly #untagged: string | undefined;

  /** @param pieces the JSON around the tokens */
  constructor(pieces: readonly string[], token: string) {
    super({}, pieces.join(token));
    const untagged = withoutTag(token);
    this.#pieces = pieces;
    this.#untagged = pieces.length > 1 && untagged !== token ? untagged : undefined;
  }

  for(rights: Rights): Payload {
    return this.#untagged === undefined ? this : new Payload({}, this.#pieces.join(taggedFor(rights, this.#untagged)));
  }
}

/** Executes an event, and never fails. A large one, or one that topics share, may have its JSON already. */
export type Execute = (event: unknown) => Result | Payload | Promise<Result | Payload>;

/** An event for many readers. It is executed and serialised once, when the first of them takes it. */
export class SharedEvent {
  /** The topic that executes it. */
  readonly author: { readonly execute: Execute };
  readonly event: unknown;
  readonly isFirst: boolean;
  #payload: Payload | Promise<Payload> | undefined;
  #rendered: ((payload: Payload) => void) | undefined;

  /** @param firstRendered marks a first event, and is called once after its serialisation */
  constructor(author: SharedEvent['author'], event: unknown, firstRendered?: (payload: Payload) => void) {
    this.author = author;
    this.event = event;
    this.isFirst = firstRendered !== undefined;
    this.#rendered = firstRendered;
  }

  get payload(): Payload | Promise<Payload> {
    if (this.#payload !== undefined) return this.#payload;
    const result = this.author.execute(this.event);
    this.#payload = result instanceof Promise ? result.then((rendered) => this.#take(rendered)) : this.#take(result);
    return this.#payload;
  }

  /** Calls at once if it is serialised, and never if no reader takes it. Not for a first event. */
  whenRendered(rendered: () => void): void {
    if (this.#payload instanceof Payload) rendered();
    else this.#rendered = rendered;
  }

  #take(result: Result | Payload): Payload {
    const payload = result instanceof Payload ? result : new Payload(result);
    this.#payload = payload;
    this.#rendered?.(payload);
    return payload;
  }
}
