/** The payload of one event: its result, serialised once for all readers on all transports. */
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

/** Executes an event. A large one, or one that topics share, may have its JSON already. */
export type Render = () => Result | Payload | Promise<Result | Payload>;

/** An event for many readers. It is executed and serialised once, when the first of them takes it. */
export class SharedEvent {
  readonly event: unknown;
  #render: Render | undefined;
  #payload: Payload | Promise<Payload> | undefined;
  #rendered: ((payload: Payload) => void) | undefined;

  /**
   * @param render never fails, as errors are part of the result
   * @param rendered called once after serialisation
   */
  constructor(event: unknown, render: Render, rendered?: (payload: Payload) => void) {
    this.event = event;
    this.#render = render;
    this.#rendered = rendered;
  }

  get payload(): Payload | Promise<Payload> {
    if (this.#payload !== undefined) return this.#payload;
    const result = this.#render?.();
    this.#render = undefined;
    this.#payload =
      result instanceof Promise ? result.then((rendered) => this.#take(rendered)) : this.#take(result ?? {});
    return this.#payload;
  }

  /** Calls at once if it is serialised, and never if no reader takes it. For an event without `rendered`. */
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
