/** A proxy's cache. Like nginx, it obeys `Cache-Control` and `Vary`, and ignores who asks. Nothing expires. */
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';

export interface WholeResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

export class ProxyCache {
  readonly #entriesByUrl = new Map<string, { readonly asked: IncomingHttpHeaders; readonly response: WholeResponse }>();

  accepts({ statusCode, headers }: IncomingMessage): boolean {
    return statusCode === 200 && !/private|no-store|no-cache|max-age=0/.test(headers['cache-control'] ?? '');
  }

  store({ url = '', headers }: IncomingMessage, response: WholeResponse): void {
    this.#entriesByUrl.set(url, { asked: headers, response });
  }

  find({ url = '', headers }: IncomingMessage): WholeResponse | undefined {
    const entry = this.#entriesByUrl.get(url);
    if (entry === undefined) return undefined;
    const varying = entry.response.headers.vary?.toLowerCase().split(/,\s*/) ?? [];
    return varying.every((name) => headers[name] === entry.asked[name]) ? entry.response : undefined;
  }
}
