/** Files behind a real nginx whose cache drops `Range`, turns HEAD into GET, and ignores who asks. */
import { expect, it } from 'vitest';
import { startNginx } from '../../../guide/nginx.ts';
import { temporaryFolder } from '../../../replica/replicas.ts';
import { openServer } from '../../../servers/tideline.ts';
import { app, crewSite, hashOf, newCrew, photoOf, snap } from './crew.ts';

it('an upload goes on after lost answers, a download comes in pieces, and a stranger gets nothing', async () => {
  await using server = await openServer(crewSite);
  await using folder = await temporaryFolder();
  await using nginx = await startNginx(
    folder.path,
    `proxy_cache_path ${folder.path}/cache keys_zone=all:1m;
    server {
      location / { proxy_pass ${new URL(server.url).origin}; proxy_cache all; proxy_cache_valid any 1h; }
    }`,
  );
  const answers: string[] = [];
  const fileUrls = new Set<string>();
  async function losingAnswers(url: string, init: RequestInit): Promise<Response> {
    const response = await fetch(url, init);
    if (!url.includes('/attachments')) return response;
    fileUrls.add(url);
    answers.push(`${init.method} ${response.status}`);
    if (init.method === 'PATCH' && response.ok) throw new TypeError('fetch failed');
    return response;
  }
  const { ann, bob, job } = await newCrew({ replicas: [server] });
  const options = { ...app, url: `http://127.0.0.1:${nginx.port}/graphql`, fetch: losingAnswers };
  const author = await ann.syncedTab(options);
  const blob = photoOf(30_000);

  const id = await snap(author, job, blob);
  await author.synced();
  const reader = await bob.syncedTab(options);

  expect(await hashOf(await reader.files.get(id))).toBe(await hashOf(blob));
  expect(answers.filter((answer) => /POST|206/.test(answer))).toEqual(['POST 201', 'GET 206', 'GET 206']);
  for (const url of fileUrls) expect((await fetch(url)).ok, url).toBe(false);
  for (const client of [author, reader]) await client.close();
});
