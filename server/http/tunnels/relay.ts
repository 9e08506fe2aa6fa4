/** Passes a call to the replica that has its tunnel, over pub/sub. So tunnels need no sticky sessions. */
import * as z from 'zod';
import { tunnelLimits } from '../../../common/limits/tunnels.ts';
import type { OpenPresenceChannel, PresenceChannel } from '../../../replica/gossip/presence-channel.ts';
import { withinTime } from '../../traffic/within-time.ts';
import { type Call, callSchema, type Reply, replySchema } from './calls.ts';
import { gone } from './tunnel.ts';

const messageSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('call'), number: z.int(), from: z.string(), call: callSchema }),
  z.object({ kind: z.literal('reply'), number: z.int(), reply: replySchema }),
]);

type Message = z.infer<typeof messageSchema>;

export class Relay {
  /** Resolves once other replicas can call this replica, or after a short wait. */
  readonly ready: Promise<unknown>;
  readonly #name: string;
  readonly #channel: PresenceChannel;
  readonly #answer: (call: Call) => Promise<Reply>;
  readonly #callersByNumber = new Map<number, (reply: Reply | undefined) => void>();
  #calls = 0;

  /** @param answer never rejects */
  constructor(name: string, openChannel: OpenPresenceChannel, answer: (call: Call) => Promise<Reply>) {
    const { promise: connection, resolve: connected } = Promise.withResolvers<void>();
    this.ready = withinTime(connection, tunnelLimits.relayMilliseconds);
    this.#name = name;
    this.#answer = answer;
    this.#channel = openChannel(name, { connected, received: (bytes) => void this.#receive(messageIn(bytes)) });
  }

  /**
   * A client that had no request open when its replica stopped does not know that its tunnel is closed, so the reply
   * tells it. We check for absence only after a call times out: some Redis services count too few subscribers, and an
   * earlier check would close working tunnels there.
   * @returns `gone` if that replica has left; undefined if it does not answer for another reason
   */
  async call(replica: string, call: Call): Promise<Reply | undefined> {
    this.#calls += 1;
    const number = this.#calls;
    const reply = new Promise<Reply | undefined>((resolve) => this.#callersByNumber.set(number, resolve));
    this.#send(replica, { kind: 'call', number, from: this.#name, call });
    const isAnswered = await withinTime(reply, (call.read?.waitMilliseconds ?? 0) + tunnelLimits.relayMilliseconds);
    this.#callersByNumber.delete(number);
    if (isAnswered) return reply;
    return (await this.#channel.isAbsent(replica)) ? gone : undefined;
  }

  async close(): Promise<void> {
    for (const caller of this.#callersByNumber.values()) caller(undefined);
    await this.#channel.close();
  }

  async #receive(message: Message | undefined): Promise<void> {
    if (message === undefined) return;
    const { number } = message;
    if (message.kind === 'reply') this.#callersByNumber.get(number)?.(message.reply);
    else this.#send(message.from, { kind: 'reply', number, reply: await this.#answer(message.call) });
  }

  #send(to: string, message: Message): void {
    this.#channel.send(to, Buffer.from(JSON.stringify(message)));
  }
}

/** @returns undefined for other messages on the channel, such as the heartbeats of presence */
function messageIn(bytes: Uint8Array): Message | undefined {
  try {
    return messageSchema.safeParse(JSON.parse(new TextDecoder().decode(bytes))).data;
  } catch {
    return undefined;
  }
}
