/** Runs the built server of any checkout in this process. It needs only what every release has: `dist/server/main.js`. */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { SignJWT } from 'jose';
import { freePort } from '../test/servers/free-port.ts';
import { heapBytes } from './heap.ts';
import { answerQuestions, cpuMicroseconds } from './site/child.ts';

const [checkout = ''] = process.argv.slice(2);
const secret = 'only for measurements, 32 characters';
const port = await freePort();
Object.assign(process.env, { PORT: `${port}`, JWT_SECRET: secret });
// The banner would stand between the results.
console.log = () => {};
await import(pathToFileURL(join(checkout, 'dist/server/main.js')).href);
while (!(await fetch(`http://127.0.0.1:${port}/health/ready`)).ok);

answerQuestions({
  port: () => port,
  cpu: cpuMicroseconds,
  token: (subject) =>
    new SignJWT({ sub: String(subject) })
      .setProtectedHeader({ alg: 'HS256' })
      .setExpirationTime('1h')
      .sign(Buffer.from(secret)),
  heap: heapBytes,
});
