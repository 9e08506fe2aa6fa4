/** How the events of a subscription are written into a response. */
import type { ServerResponse } from 'node:http';
import type { Payload } from '../subscriptions/payload.ts';
import type { SharedBytes } from '../traffic/socket-buffers.ts';

export interface EncodedEvent {
  readonly bytes: Buffer;
  readonly shared?: SharedBytes | undefined;
  /** The response ends after this event. */
  readonly isLast?: boolean;
}

export interface StreamFormat {
  readonly ping: string | Buffer;
  readonly complete: string;
  /** Sends the head of the response. */
  begin(response: ServerResponse): void;
  encode(payload: Payload): EncodedEvent;
}
