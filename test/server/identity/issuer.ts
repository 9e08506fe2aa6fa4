/** An issuer of tokens on loopback. It only serves its keys, as that is all that a server asks of it. */
import { createServer } from 'node:http';
import { exportJWK, generateKeyPair, type JWK, type JWTPayload, SignJWT } from 'jose';

/** An issuer's key, and the tokens that it signs. */
export interface Signer {
  readonly jwk: JWK;
  sign(claims?: JWTPayload): Promise<string>;
}

export async function signer(kid: string | undefined, alg: string): Promise<Signer> {
  const { publicKey, privateKey } = await generateKeyPair(alg);
  return {
    jwk: { ...(await exportJWK(publicKey)), kid, alg },
    sign: (claims = {}) => new SignJWT({ sub: 'ada', ...claims }).setProtectedHeader({ alg, kid }).sign(privateKey),
  };
}

export interface Issuer extends AsyncDisposable {
  readonly url: URL;
  /** The keys that it serves from now on. */
  keys: readonly JWK[];
  status: number;
  /** If set, it serves this text instead of the keys. */
  body: string | undefined;
  /** The number of requests so far. */
  readonly requests: number;
}

export async function serveKeys(...keys: readonly JWK[]): Promise<Issuer> {
  let requests = 0;
  const server = createServer((_, response) => {
    requests += 1;
    response.writeHead(issuer.status).end(issuer.body ?? JSON.stringify({ keys: issuer.keys }));
  });
  await new Promise<void>((listening) => server.listen(0, '127.0.0.1', listening));
  const address = server.address();
  const port = typeof address === 'object' && address !== null ? address.port : 0;
  const issuer: Issuer = {
    url: new URL(`http://127.0.0.1:${port}/jwks.json`),
    keys,
    status: 200,
    body: undefined,
    get requests() {
      return requests;
    },
    async [Symbol.asyncDispose]() {
      server.close();
      server.closeAllConnections();
    },
  };
  return issuer;
}
