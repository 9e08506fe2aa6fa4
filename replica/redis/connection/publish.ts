/** PUBLISH without ioredis' copy of the message: long-strings.ts says what such copies cost. */
import type { Writable } from 'node:stream';
import { Command } from 'ioredis';

export class Publish extends Command {
  readonly #channel: string;
  readonly #message: Buffer;

  constructor(name: 'PUBLISH' | 'SPUBLISH', channel: string, message: Buffer) {
    super(name, [channel, message]);
    this.#channel = channel;
    this.#message = message;
  }

  /** Writes all but the end, which ioredis then writes, to the socket. The socket sends all of it at once. */
  override toWritable(socket: Writable): string {
    socket.cork();
    process.nextTick(() => socket.uncork());
    const [name, channel, message] = [this.name, this.#channel, this.#message].map((part) => Buffer.byteLength(part));
    socket.write(`*3\r\n$${name}\r\n${this.name}\r\n$${channel}\r\n${this.#channel}\r\n$${message}\r\n`);
    socket.write(this.#message);
    return '\r\n';
  }
}
