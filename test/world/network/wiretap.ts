/** Records all that reaches the pages of a browser, over HTTP and WebSockets, and reads it without its compression. */
import { BulkReader } from '../../../clients/connection/bulk-reader.ts';

/** The body of a response, or the messages of a socket. */
export interface Received {
  /** When the page sent the request, or opened the socket. */
  readonly askedAt: number;
  readonly text: string;
}

export type Listener = (bytes: Uint8Array) => void;

export class Wiretap {
  readonly #now: () => number;
  readonly #streams: { readonly askedAt: number; readonly chunks: Uint8Array[] }[] = [];

  constructor(now: () => number) {
    this.#now = now;
  }

  /** @returns what hears one response or socket */
  listen(): Listener {
    const chunks: Uint8Array[] = [];
    this.#streams.push({ askedAt: this.#now(), chunks });
    return (bytes) => void chunks.push(Uint8Array.from(bytes));
  }

  async received(): Promise<readonly Received[]> {
    return await Promise.all(
      this.#streams.map(async ({ askedAt, chunks }) => ({ askedAt, text: await textOf(chunks) })),
    );
  }
}

async function textOf(chunks: readonly Uint8Array[]): Promise<string> {
  const unread = chunks.values();
  const reader = new BulkReader(async () => unread.next().value);
  if (!(await reader.begin())) return Buffer.concat(chunks).toString();
  const frames: string[] = [];
  try {
    for (let frame = await reader.next(); frame !== undefined; frame = await reader.next()) frames.push(frame);
  } catch (error) {
    // A cut line leaves half a frame, which the client does not read either.
    if (!String(error).includes('broke off within a frame')) throw error;
  }
  return frames.join('\n');
}
