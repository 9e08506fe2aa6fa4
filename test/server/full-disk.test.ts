/** A server with a full disk refuses writes, reports the reason in /health/ready, and continues once there is room. */
import { expect, it } from 'vitest';
import { allowAnswer, allowLoggedError } from '../servers/failure-guard.ts';
import { program } from '../servers/programs.ts';
import { answerOf, startServer } from '../servers/tideline.ts';

/** A limit on the size of each file makes writes fail as a full disk does. */
const startWithRoom = (kibibytes: number) =>
  startServer({ LOG_LEVEL: 'warn' }, true, [program('bash'), '-c', `ulimit -S -f ${kibibytes}; exec "$@"`, '--']);

it('a server refuses writes while its disk is full, and /health/ready gives the reason until a write succeeds', async () => {
  allowAnswer(503, '/attachments');
  allowLoggedError('an upload cannot be written to the disk');
  await using server = await startWithRoom(4_096);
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

// lmdb 3.5.6 overflows a buffer in its report of a failed write, if the numbers in that report are long.
it.each([512, 1_024, 1_536])('a server with room for %i KiB outlives many failed commits', async (kibibytes) => {
  await using server = await startWithRoom(kibibytes);
  const write = 'mutation ($d: JSON!) { upsert(collection: "full", document: $d) { __typename } }';
  let [answered, refused] = [0, 0];

  for (let number = 0; refused < 100; number += 1) {
    const { errors } = await server.ask(write, { d: { text: 'x'.repeat(2 ** (9 + (number % 9))) } });
    for (const { extensions } of errors) expect(extensions.code).toBe('STORE_UNAVAILABLE');
    if (errors.length === 0) answered += 1;
    else refused += 1;
  }

  expect(await server.run('{ documents(collection: "full") { totalCount } }')).toEqual({
    documents: { totalCount: answered },
  });
});
