/** What the Dockerfile makes, started as `docker run --read-only` and the manifests start it. */
import { readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import sharp from 'sharp';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { adminSecret, bearer, jwtSecret } from '../../server/identity/tokens.ts';
import { type Child, startChild } from '../../servers/child.ts';
import { freePort } from '../../servers/free-port.ts';
import { clientOf, urlOf } from '../../servers/tideline.ts';
import { eventually } from '../../servers/wait.ts';
import { root } from '../../tidy/source-files.ts';
import { type App, bytesIn, emptyFolder, installMilliseconds, run } from '../installed.ts';
import { buildImage, environmentOf, type Image, nodeUser } from './build.ts';
import { ignoredBy } from './dockerfile.ts';

const create = { width: 400, height: 400, channels: 3, background: 'teal' } as const;
const picture = await sharp({ create }).png().toBuffer();

describe('The image', () => {
  let folder: App;
  let image: Image;
  let server: Child;
  let url: string;
  let port: number;

  /** How a process starts in the container. The image's HOST would open the server to this machine's network. */
  function container(settings: Readonly<Record<string, string>> = {}) {
    const base = { HOME: join(image.root, 'home/node'), TMPDIR: join(image.root, 'tmp'), ...environmentOf(image) };
    const given = { HOST: '127.0.0.1', PORT: `${port}`, JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret };
    return { ...nodeUser, cwd: join(image.root, image.workingFolder), env: { ...base, ...given, ...settings } };
  }
  const exec = ([command = '', ...args]: readonly string[]) => run(command, args, container());

  async function start(settings?: Readonly<Record<string, string>>): Promise<void> {
    const [command = '', ...args] = image.command;
    server = startChild(command, args, container(settings));
    url = await urlOf(server);
    await eventually('the server is ready', async () => (await fetch(`${url}/health/ready`)).ok);
  }

  beforeAll(async () => {
    folder = await emptyFolder();
    image = await buildImage(root, folder.path);
    // The modes stay as the build left them, except that only the volumes can be written to.
    await run('chmod', ['a+x', folder.path]);
    await run('chmod', ['-R', 'a-w', image.root]);
    await run('chmod', ['u+w', ...image.volumes.map((volume) => join(image.root, volume))]);
    port = await freePort();
    await start();
  }, installMilliseconds);
  afterAll(async () => {
    await server?.[Symbol.asyncDispose]();
    await run('chmod', ['-R', 'u+w', folder.path]);
    await folder[Symbol.asyncDispose]();
  });

  it('runs as a user who can write only to the data folder', async () => {
    const folders = ['app', 'app/dist', 'app/node_modules', 'data', 'home/node', 'tmp'];
    const script = 'for each; do if [ -w "../$each" ]; then echo "$each"; fi; done';

    expect((await exec(['sh', '-c', script, 'sh', ...folders])).stdout).toBe('data\n');
    expect(image).toMatchObject({ user: 'node', volumes: ['/data'], ports: [image.environment.PORT] });
  });

  it('passes its health check', async () => {
    await expect(exec(image.healthCheck)).resolves.toMatchObject({ stderr: '' });
  });

  it("serves collections.ts with its rules, and takes a member's picture and mutation", async () => {
    const member = bearer((await exec(['tideline', 'token', '--sub', 'ada'])).stdout.trim());
    const form = new FormData();
    form.set('file', new File([picture], 'ada.png', { type: 'image/png' }));
    const uploaded = await (await fetch(`${url}/attachments`, { method: 'POST', headers: member, body: form })).json();
    const write = `mutation ($id: ID!, $photo: ID!) {
      upsertPerson(person: { _id: $id, name: "Ada", photo: $photo }) { person { name photo { size } } }
    }`;

    const own = await clientOf(url).ask(write, { id: 'ada', photo: uploaded.id }, member);
    const other = await clientOf(url).ask(write, { id: 'bob', photo: uploaded.id }, member);

    expect(own).toMatchObject({
      errors: [],
      data: { upsertPerson: { person: { name: 'Ada', photo: { size: picture.length } } } },
    });
    expect(other.errors).toMatchObject([{ extensions: { code: 'FORBIDDEN' } }]);
  });

  it('has the native module that scales a picture', async () => {
    const { data } = await clientOf(url).ask(
      '{ person(id: "ada") { photo { url(width: 64) } } }',
      {},
      bearer(adminSecret),
    );
    const [, path = ''] = /"url":"(.+?)"/.exec(JSON.stringify(data)) ?? [];

    const scaled = await (await fetch(new URL(path, url))).arrayBuffer();

    expect(await sharp(scaled).metadata()).toMatchObject({ width: 64 });
  });

  it.each([
    ['GraphiQL', '/graphql', 'graphiql-container'],
    ['the console', '/console', 'Sign in to Tideline'],
  ])('serves %s with its script', async (_, path, text) => {
    const headers = { ...bearer(adminSecret), accept: 'text/html' };
    const page = await (await fetch(`${url}${path}`, { headers })).text();
    const [, script] = /<script [^>]*src="(.+?)"/.exec(page.slice(0, 5_000)) ?? [];

    const code = script === undefined ? page : await (await fetch(new URL(script, url), { headers })).text();

    expect(code.includes(text)).toBe(true);
  });

  it('has the command, whose doctor finds the server and no fault', async () => {
    const { stdout } = await exec(['tideline', 'doctor']);

    expect(stdout).toMatch(/No faults\n$/);
    expect(stdout).not.toContain('No running server');
  });

  it('gives the command a place for its temporary files', async () => {
    const { stdout } = await exec(['tideline', 'export', 'people', '--output', '-', '--format', 'csv']);

    expect(stdout).toMatch(/^ada,Ada/m);
  });

  it('stops at SIGTERM, and then fails its health check', async () => {
    await exec(['tideline', 'backup', join(image.root, 'data/backup')]);

    await server.end('SIGTERM');

    expect(server.process.exitCode, server.lastWords).toBe(0);
    await expect(exec(image.healthCheck)).rejects.toMatchObject({ code: 1, stderr: '' });
  });

  it('restores that backup', async () => {
    const restored = { DATA_DIR: join(image.root, 'data/restored') };
    await run('tideline', ['restore', join(image.root, 'data/backup')], container(restored));
    await start(restored);

    const { data } = await clientOf(url).ask('{ person(id: "ada") { photo { size } } }', {}, bearer(adminSecret));

    expect(data).toEqual({ person: { photo: { size: picture.length } } });
  });

  it('adds less than 115 MB to its base, and no tool of the build', async () => {
    const modules = await readdir(join(image.root, 'app/node_modules'));

    expect(await bytesIn(join(image.root, 'app'))).toBeLessThan(115_000_000);
    expect(modules.filter((name) => ['esbuild', 'typescript', 'vite', 'vitest'].includes(name))).toEqual([]);
  });
});

describe('The build without an engine', () => {
  it.each(['ADD a b', 'COPY --chown=node a b', 'RUN apt-get update', 'RUN ln -s a ../b', 'CMD node a', 'ENV A="b c"'])(
    'refuses %s',
    async (line) => {
      await using folder = await emptyFolder();
      await writeFile(join(folder.path, '.dockerignore'), '');
      await writeFile(join(folder.path, 'Dockerfile'), `FROM node:26-bookworm-slim\n${line}\n`);

      await expect(buildImage(folder.path, join(folder.path, 'stages'))).rejects.toThrow('does not understand');
    },
  );

  it('reads .dockerignore as Docker does: a name without ** counts only at the top', () => {
    const paths = ['data', 'console/src/data', 'a/b/.env', 'a.env', 'environment'];

    expect(paths.filter(ignoredBy('data\n**/*.env\n'))).toEqual(['data', 'a/b/.env', 'a.env']);
    expect(() => ignoredBy('!data\n')).toThrow('does not understand');
  });
});
