/**
 * Runs the built server of any checkout in this process. It needs only what every release has: `dist/server/main.js`.
 * Until the server is ready, it loads no library, so that the start is the server's own.
 */
import { get } from 'node:http';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { freePort } from '../test/servers/free-port.ts';
import { answerQuestions, cpuMicroseconds } from './site/child.ts';

/** With a folder, the server runs there as a newcomer's does: without a secret, and so without rules. */
const [checkout = '', openFolder] = process.argv.slice(2);
const secret = 'only for measurements, 32 characters';
const port = await freePort();
process.env.PORT = `${port}`;
if (openFolder === undefined) process.env.JWT_SECRET = secret;
else process.chdir(openFolder);
// The banner would stand between the results.
console.log = () => {};
await import(pathToFileURL(join(checkout, 'dist/server/main.js')).href);
while (!(await isReady())) await sleep(10);
const start = { microseconds: cpuMicroseconds(), residentBytes: process.memoryUsage.rss() };

answerQuestions({
  port: () => port,
  cpu: cpuMicroseconds,
  startMicroseconds: () => start.microseconds,
  startBytes: () => start.residentBytes,
  token: (subject) => (openFolder === undefined ? tokenOf(String(subject)) : undefined),
  heap: async () => (await import('./heap.ts')).heapBytes(),
});

function isReady(): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const asked = get(`http://127.0.0.1:${port}/health/ready`, (answer) => resolve(answer.resume().statusCode === 200));
    asked.on('error', reject);
  });
}

async function tokenOf(subject: string): Promise<string> {
  const { SignJWT } = await import('jose');
  return new SignJWT({ sub: subject })
    .setProtectedHeader({ alg: 'HS256' })
    .setExpirationTime('1d')
    .sign(Buffer.from(secret));
}
