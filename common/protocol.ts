/**
 * The number of the protocol between Tideline's clients and its server. Raise it when the server is to stop serving
 * something that clients send, or when a client needs something that the last release's server lacks.
 */
export const presentProtocol = 2;

/** Names the number in the payload of a socket's `connection_init`. */
export const protocolParameter = 'tidelineProtocol';

/**
 * Names the number in a request, as one more media type in `Accept`. A header of its own would need a preflight, and a
 * gateway may allow only the headers that it knows. A query would change the URLs of resumable uploads.
 */
export const withProtocol = (headers: Readonly<Record<string, string>> = {}): Record<string, string> => ({
  ...headers,
  accept: `${headers.accept ?? '*/*'}, application/vnd.tideline.v${presentProtocol}`,
});

/** @returns undefined if the header names no protocol */
export const protocolIn = (accept = ''): string | undefined => /application\/vnd\.tideline\.v(\d+)/.exec(accept)?.[1];
