import { once } from 'node:events';
import { createServer } from 'node:http';
import { expect, it } from 'vitest';
import { Server } from '../../cli/client/server.ts';

it.each(['RATE_LIMITED', 'SERVER_BUSY'])('A command that gets %s sends the request again', async (code) => {
  const answers = [{ errors: [{ message: 'wait', extensions: { code } }] }, { data: { a: 1 } }];
  const limited = createServer((_, response) => response.end(JSON.stringify(answers.shift()))).listen(0, '127.0.0.1');
  await once(limited, 'listening');
  const url = `http://127.0.0.1:${Object(limited.address()).port}`;
  const reported: string[] = [];
  const client = new Server({
    url,
    stopped: new AbortController().signal,
    onAway: (problem) => reported.push(problem),
  });
  expect(await client.ask('{ a }', {})).toEqual({ a: 1 });
  expect(reported).toEqual([`${url}: wait; trying again`]);
  limited.close();
});
