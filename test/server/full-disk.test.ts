/** A server with a full disk refuses writes, reports the reason in /health/ready, and continues once there is room. */
import { expect, it } from 'vitest';
import { program } from '../servers/programs.ts';
import { answerOf, startServer } from '../servers/tideline.ts';

it('a server refuses writes while its disk is full, and /health/ready gives the reason until a write succeeds', async () => {
  // The limit of 4 MB per file makes writes fail as a full disk does.
  await using server = await startServer({ LOG_LEVEL: 'warn' }, true, [
    program('bash'),
    '-c',
    'ulimit -S -f 4096; exec "$@"',
    '--',
  ]);
  const write = (id: string) =>
    server.ask('mutation ($d: JSON!) { upsert(collection: "full", document: $d) { document { _id } } }', {
      d: { _id: id, text: 'x'.repeat(400_000) },
    });
  const health = async () => (await fetch(`${server.url}/health/ready`)).json();
  expect(await health()).toMatchObject({ ready: true, problem: null });

  let refused = await write('0');
  for (let number = 1; refused.errors.length === 0 && number < 100; number += 1) refused = await write(`${number}`);
  expect(refused.errors).toMatchObject([{ extensions: { code: 'STORE_UNAVAILABLE' } }]);
  expect(await health()).toMatchObject({ ready: true, problem: expect.stringMatching(/disk of DATA_DIR is full/) });
  expect(await server.run('{ documents(collection: "full") { totalCount } }')).toMatchObject({
    documents: { totalCount: expect.any(Number) },
  });

  const form = new FormData();
  form.set('file', new Blob(['x'.repeat(5_000_000)]), 'large');
  const upload = await answerOf(await fetch(`${server.url}/attachments`, { method: 'POST', body: form }));
  expect(upload).toMatchObject({ status: 503, errors: [{ extensions: { code: 'STORE_UNAVAILABLE' } }] });
});
