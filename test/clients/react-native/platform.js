/** What React Native adds to its engine: its own URL, AbortController and fetch. `host` stands in for its native side. */
import { AbortController, AbortSignal } from 'abort-controller/dist/abort-controller';
import { URL, URLSearchParams } from 'react-native';
import { fetch, Headers, Request, Response } from 'whatwg-fetch';

/** As much as whatwg-fetch uses. */
class XMLHttpRequest {
  headers = {};

  open(method, url) {
    Object.assign(this, { method, url });
  }

  setRequestHeader(name, value) {
    this.headers[name] = value;
  }

  getAllResponseHeaders() {
    return this.responseHeaders;
  }

  abort() {
    this.onload = this.onerror = undefined;
    this.onabort();
  }

  send(body) {
    host.request(this.url, { method: this.method, headers: this.headers, body }).then(
      ({ bytes, ...answer }) =>
        Object.assign(this, answer, bytes && { response: Uint8Array.from(bytes).buffer }).onload?.(),
      () => this.onerror?.(),
    );
  }
}

Object.assign(globalThis, { AbortController, AbortSignal, URL, URLSearchParams, XMLHttpRequest });
Object.assign(globalThis, { fetch, Headers, Request, Response, navigator: { product: 'ReactNative' } });
