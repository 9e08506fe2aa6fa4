/** Reads a stream of server-sent events. Its chunks may end anywhere, and pings come between its events. */
import { there } from './there.ts';

export function eventReader(body: AsyncIterable<Uint8Array> | null) {
  const chunks = there(body, 'body')[Symbol.asyncIterator]();
  const decoder = new TextDecoder();
  let unread = '';
  return {
    /** The next server-sent event that contains a text. */
    async next(text = 'data:'): Promise<string> {
      for (;;) {
        const [event = '', ...later] = unread.split('\n\n');
        if (later.length > 0) {
          unread = later.join('\n\n');
          if (event.includes(text)) return event;
          continue;
        }
        const chunk = await chunks.next();
        if (chunk.done) throw new Error(`the stream has ended without an event with ${text}`);
        unread += decoder.decode(chunk.value, { stream: true });
      }
    },
    async [Symbol.asyncDispose]() {
      await chunks.return?.();
    },
  };
}
