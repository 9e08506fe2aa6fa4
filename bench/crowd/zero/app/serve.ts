/** The app's HTTP server, which zero-cache calls with a member's token. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import type { ReadonlyJSONValue } from '@rocicorp/zero';
import { jwtVerify } from 'jose';
import { secret } from './schema.ts';

interface Call {
  readonly userID: string;
  readonly query: URLSearchParams;
  readonly body: ReadonlyJSONValue;
}

export async function serve(answer: (call: Call, path: string) => Promise<unknown>): Promise<void> {
  const server = createServer(async (request, response) => {
    const token = request.headers.authorization?.replace('Bearer ', '') ?? '';
    const { sub = '' } = (await jwtVerify(token, secret)).payload;
    const [path = '', query] = request.url?.split('?') ?? [];
    const call = { userID: sub, query: new URLSearchParams(query), body: JSON.parse(await text(request)) };
    response.setHeader('content-type', 'application/json').end(JSON.stringify(await answer(call, path)));
  });
  await once(server.listen(Number(process.argv[2]), '127.0.0.1'), 'listening');
  console.log('listening');
}
