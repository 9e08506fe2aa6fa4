/** An OAuth 2 provider on loopback with one user, who always consents. It checks PKCE, and takes each code once. */
import { createHash, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import type { GenericOAuthConfig } from 'better-auth/plugins';
import { freePort } from '../../servers/free-port.ts';

const profile = { id: '7', sub: '7', name: 'Olga', email: 'olga@example.com', email_verified: true };

export async function startProvider(): Promise<Disposable & { readonly config: GenericOAuthConfig }> {
  const port = await freePort();
  const url = `http://127.0.0.1:${port}`;
  const accessToken = randomUUID();
  const challengesByCode = new Map<string | null, string | null>();

  function authorize(query: URLSearchParams): string {
    const code = randomUUID();
    challengesByCode.set(code, query.get('code_challenge'));
    return `${query.get('redirect_uri')}?code=${code}&state=${query.get('state')}`;
  }
  function redeem(form: URLSearchParams): boolean {
    const challenge = createHash('sha256')
      .update(String(form.get('code_verifier')))
      .digest('base64url');
    return challengesByCode.get(form.get('code')) === challenge && challengesByCode.delete(form.get('code'));
  }
  const server = createServer(async (request, response) => {
    const { pathname, searchParams } = new URL(request.url ?? '', url);
    const answer = (body: object) => response.setHeader('content-type', 'application/json').end(JSON.stringify(body));
    if (pathname === '/authorize') response.writeHead(302, { location: authorize(searchParams) }).end();
    else if (request.headers.authorization === `Bearer ${accessToken}`) answer(profile);
    else if (redeem(new URLSearchParams(await text(request))))
      answer({ access_token: accessToken, token_type: 'Bearer' });
    else response.writeHead(400).end();
  });
  await once(server.listen(port, '127.0.0.1'), 'listening');
  const endpoints = { authorizationUrl: `${url}/authorize`, tokenUrl: `${url}/token`, userInfoUrl: `${url}/user` };
  return {
    config: { ...endpoints, providerId: 'local', clientId: 'app', clientSecret: 'secret', pkce: true },
    [Symbol.dispose]: () => server.close().closeAllConnections(),
  };
}
