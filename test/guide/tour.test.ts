/** Runs the tour of the guide as written: its operations on the sample data in order, and its upload. */
import { readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { createClient } from 'graphql-ws';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import packageFile from '../../package.json' with { type: 'json' };
import { bearer, tokenOf } from '../server/identity/tokens.ts';
import { type EmbeddedServer, openServer } from '../servers/tideline.ts';
import { root } from '../tidy/source-files.ts';
import { importSample } from './running-page.ts';

const page = readFileSync(join(root, 'docs/guide/tour.md'), 'utf8');
const blocks = (language: string) =>
  [...page.matchAll(new RegExp(`^\`\`\`${language}\\n([\\s\\S]*?)^\`\`\`$`, 'gm'))].map((match) => match[1] ?? '');
const operations = new Map(blocks('graphql').map((text) => [/^\w+ (\w+)/.exec(text)?.[1] ?? '', text]));

let server: EmbeddedServer;
beforeAll(async () => {
  server = await openServer();
  await importSample(server);
});
afterAll(async () => {
  await server[Symbol.asyncDispose]();
});

const show = (name: string) => server.run(operations.get(name) ?? '');

describe('docs/guide/tour.md', () => {
  it('loads the definitions and the data that these tests use', () => {
    expect(packageFile.files).toContain(/^cp node_modules\/tideline\/(\S+) \.$/m.exec(page)?.[1]);
    expect(page).toContain(`npm install world-countries@${packageFile.devDependencies['world-countries']}\n`);
  });

  it('has these operations', () => {
    expect([...operations.keys()]).toEqual([
      'Largest',
      'Icelandic',
      'Visited',
      'Visit',
      'Flag',
      'Garage',
      'Deliver',
      'Sell',
      'Agree',
      'OnA',
      'OnB',
      'Merged',
    ]);
  });

  it('filters, sorts and pages', async () => {
    expect(await show('Largest')).toMatchObject({
      countries: {
        totalCount: 53,
        nodes: [{ _id: 'RUS' }, { _id: 'UKR' }, { _id: 'FRA' }],
        pageInfo: { hasNextPage: true },
      },
    });
    expect(await show('Icelandic')).toMatchObject({
      documents: { nodes: [{ _id: 'ISL', official: 'Ísland', value: { cca3: 'ISL' } }] },
    });
  });

  it('subscribes, and receives a write', async () => {
    const client = createClient({ url: server.socketUrl, webSocketImpl: WebSocket });
    const events = client.iterate({ query: operations.get('Visited') ?? '' });
    expect((await events.next()).value).toMatchObject({ data: { countries: { initial: true, nodes: [] } } });
    await show('Visit');
    expect((await events.next()).value).toMatchObject({
      data: {
        countries: { initial: false, nodes: [{ visits: 1 }], inserted: [{ index: 0, node: { _id: 'ISL' } }] },
      },
    });
    await events.return?.();
    await client.dispose();
  });

  it('uploads a flag, and attaches it', async () => {
    const upload = blocks('sh run').find((text) => text.includes("-F 'operations=")) ?? '';
    const form = new FormData();
    for (const [, name = '', value = ''] of upload.matchAll(/-F '(\w+)=([^']*)'/g)) {
      const [file = '', type = ''] = value.split(';type=');
      if (!value.startsWith('@')) form.set(name, value);
      else form.set(name, new Blob([await readFile(join(root, file.slice(1)))], { type }), basename(file));
    }
    const response = await fetch(`${server.url}/graphql`, { method: 'POST', body: form });
    const { uploadAttachment } = (await response.json()).data;
    expect(operations.get('Flag')).toContain(`"${uploadAttachment.id}"`);
    expect(await show('Flag')).toMatchObject({
      updateCountry: {
        country: { flagImage: { url: uploadAttachment.url, filename: 'isl.svg', contentType: 'image/svg+xml' } },
      },
    });
    const download = /--remote-name .* http:\/\/127\.0\.0\.1:4000(\S+)/.exec(page)?.[1];
    expect(download).toBe(uploadAttachment.url);
    expect((await fetch(new URL(uploadAttachment.url, server.url))).status).toBe(200);
  });

  it('shows two people two views of one list', async () => {
    const secret = /^JWT_SECRET='(.+)' npx tideline$/m.exec(page)?.[1] ?? '';
    await using closed = await openServer({ JWT_SECRET: secret });
    const ann = bearer(await tokenOf({ sub: 'ann' }, secret));
    const eve = bearer(await tokenOf({ sub: 'eve', roles: ['editor'] }, secret));
    const watch = (connectionParams: typeof ann) => {
      const client = createClient({ url: closed.socketUrl, webSocketImpl: WebSocket, connectionParams });
      return client.iterate({ query: operations.get('Garage') ?? '' });
    };
    const [annsCars, evesCars] = [watch(ann), watch(eve)];
    const next = async (cars: typeof annsCars) => (await cars.next()).value?.data?.cars;
    expect(await next(annsCars)).toEqual({ nodes: [], removed: [] });
    expect(await next(evesCars)).toEqual({ nodes: [], removed: [] });

    await closed.ask(operations.get('Deliver') ?? '', {}, eve);
    expect(await next(annsCars)).toMatchObject({ nodes: [{ _id: 'beetle' }] });
    expect(await next(evesCars)).toMatchObject({ nodes: [{ _id: 'beetle' }, { _id: 'twingo' }] });

    await closed.ask(operations.get('Sell') ?? '', {}, eve);
    expect(await next(annsCars)).toEqual({ nodes: [], removed: [{ _id: 'beetle', reason: 'ACCESS_LOST' }] });
    expect(await next(evesCars)).toMatchObject({ nodes: [{ owner: 'bob' }, { _id: 'twingo' }], removed: [] });
  });

  it('asks a replica for its peers, and writes a conflict', async () => {
    expect(await show('Agree')).toMatchObject({ countries: { totalCount: 250 }, replica: { connected: true } });
    await show('OnA');
    await show('OnB');
    expect(await show('Merged')).toMatchObject({ document: { greeting: 'Halló', visits: 4, conflicts: [] } });
  });
});
