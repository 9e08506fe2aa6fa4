/** A server that accepts both the tokens and the Better Auth cookies of one user. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { betterAuth } from 'better-auth';
import { SignJWT } from 'jose';
import { claim, collection, defineCollections, reference, signedIn, string } from '../../definitions/language.ts';
import { authCollections, authenticateWith, tidelineAdapter } from '../../server/better-auth/better-auth.ts';
import { createTideline } from '../../server/embedded.ts';
import { freePort } from '../../test/servers/free-port.ts';
import { answerQuestions, cpuMicroseconds } from '../site/child.ts';

const [dataDir] = process.argv.slice(2);
const secret = randomBytes(32).toString('hex');
const port = await freePort();
const baseURL = `http://127.0.0.1:${port}`;
const auth = betterAuth({ baseURL, secret, database: tidelineAdapter(), emailAndPassword: { enabled: true } });
const own = signedIn({ authorId: { eq: claim('sub') } });
const fields = { title: string(), author: reference('users', { onCreate: claim('sub') }) };
const tideline = await createTideline({
  collections: defineCollections({
    ...authCollections(auth.options),
    tasks: collection('Task', fields, { access: { read: own, create: own, update: own } }),
  }),
  authenticate: authenticateWith(auth),
  jwtSecret: secret,
  dataDir,
  logLevel: 'warn',
  clientCostPerMinute: 1e12,
  clientMillisecondsPerMinute: 1e12,
});
await once(createServer(tideline.handler).listen(port, '127.0.0.1'), 'listening');

const body = { name: 'Ann', email: 'ann@example.com', password: secret };
const { headers, response } = await auth.api.signUpEmail({ body, returnHeaders: true });
const [cookie = ''] = String(headers.get('set-cookie')).split(';');
const token = await new SignJWT({ sub: response.user.id })
  .setProtectedHeader({ alg: 'HS256' })
  .setExpirationTime('1h')
  .sign(Buffer.from(secret));

answerQuestions({ port: () => port, cpu: cpuMicroseconds, token: () => token, cookie: () => cookie });
