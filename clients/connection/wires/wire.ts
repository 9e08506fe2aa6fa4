/** One connection that carries the messages of graphql-transport-ws. Each kind of wire notices its own silence. */
import { type Message, MessageType, parseMessage } from 'graphql-ws/client';
import { pieceMarks } from '../../../common/message-pieces.ts';
import { brokenOff, type Closure } from '../../../common/tunnel-format.ts';
import type { RequestError } from '../request-error.ts';

export interface Ending extends Closure {
  /** Set if the server or a proxy has refused a request of a tunnel. */
  readonly refusal?: RequestError;
}

/** No method is called in the constructor of a wire, or after its `close`. */
export interface WireListener {
  message(message: Message): void;
  /** Something has come from the server. */
  heard?(): void;
  /** Nothing comes, but the wire keeps trying. */
  stalled?(): void;
  ended(ending: Ending): void;
}

/** A message that takes so long is too costly to fetch twice. */
const slowMessageMilliseconds = 5_000;

export abstract class Wire {
  listener: WireListener | undefined;
  /** Whether a message has been under way for long. */
  hadSlowMessage = false;
  #unfinished: { text: string; readonly since: number } | undefined;

  abstract send(message: Message): void;

  /** Finds out soon whether the wire still works. */
  abstract check(): void;

  protected abstract release(): void;

  get isInMessage(): boolean {
    return this.#unfinished !== undefined;
  }

  close(): void {
    this.listener = undefined;
    this.release();
  }

  protected end(ending: Ending): void {
    const { listener } = this;
    this.close();
    listener?.ended(ending);
  }

  /** @param text a message, or a piece of a message @returns the message, if it is whole now */
  protected receive(text: string): Message | undefined {
    this.listener?.heard?.();
    const isPiece = text.startsWith(pieceMarks.more) || text.startsWith(pieceMarks.last);
    const whole = isPiece ? this.#join(text) : text;
    if (whole === undefined) return undefined;
    const message = messageIn(whole);
    if (message === undefined) this.end(brokenOff);
    else if (message.type === MessageType.Ping) this.send({ type: MessageType.Pong });
    else this.listener?.message(message);
    return message;
  }

  #join(piece: string): string | undefined {
    const now = performance.now();
    const message = this.#unfinished ?? { text: '', since: now };
    message.text += piece.slice(1);
    this.hadSlowMessage ||= now - message.since > slowMessageMilliseconds;
    this.#unfinished = piece.startsWith(pieceMarks.more) ? message : undefined;
    return this.#unfinished ? undefined : message.text;
  }
}

function messageIn(text: string): Message | undefined {
  try {
    return parseMessage(text);
  } catch {
    return undefined;
  }
}
