import { spawnSync } from 'node:child_process';
import { chmodSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseEnv } from 'node:util';
import { describe, expect, it, onTestFinished } from 'vitest';
import { command as secretCommand } from '../../cli/commands/secret.ts';
import { checkedOrigin, checkedSender, checkedSmtpUrl } from '../../cli/production/addresses.ts';
import { withSetting } from '../../cli/production/env-text.ts';
import { type Deployment, productionSettings } from '../../cli/production/production-settings.ts';
import { readConfiguration } from '../../server/config/configuration.ts';
import { root } from '../tidy/source-files.ts';
import { runCommand } from './start-script.ts';

const secret = expect.stringMatching(/^[0-9a-f]{64}$/);
const notes: Deployment = { origin: 'https://app.example.org', smtpUrl: undefined, sender: undefined, packages: [] };

describe('tideline env', () => {
  function newApp(files: Readonly<Record<string, string | Buffer>>) {
    const cwd = mkdtempSync(join(tmpdir(), 'tideline-env-'));
    onTestFinished(() => rmSync(cwd, { recursive: true }));
    for (const [name, content] of Object.entries(files)) writeFileSync(join(cwd, name), content);
    const env = (...args: string[]) =>
      spawnSync(process.execPath, [join(root, 'scripts/cli.js'), 'env', ...args], { cwd, encoding: 'utf8' });
    return { cwd, env, file: join(cwd, 'production.env') };
  }

  it('writes a private file, says what comes next, and keeps the secrets when the domain changes', () => {
    const dependencies = { 'better-auth': '1', nodemailer: '1' };
    const { cwd, env, file } = newApp({ 'package.json': JSON.stringify({ dependencies }), 'docker-compose.yml': '' });
    const { stdout } = env('App.example.org', '--smtp-url', 'smtps://ann:hunter2@smtp.example.org');
    const first = parseEnv(readFileSync(file, 'utf8'));
    expect(first).toEqual({
      PUBLIC_URL: 'https://app.example.org',
      SMTP_URL: 'smtps://ann:hunter2@smtp.example.org',
      MAIL_FROM: 'noreply@app.example.org',
      ADMIN_SECRET: secret,
      BETTER_AUTH_SECRET: secret,
      BACKUP_TO: '/backups',
      TRUST_PROXY: '1',
      COMPRESSION: 'http',
    });
    expect(stdout).toContain('docker compose up --build --detach');
    expect(stdout).not.toMatch(/hunter2|[0-9a-f]{64}/);

    chmodSync(file, 0o644);
    const moved = { PUBLIC_URL: 'https://new.example.org', MAIL_FROM: 'noreply@new.example.org' };
    expect(env('new.example.org').stdout).toContain('Its secrets are unchanged.');
    expect(parseEnv(readFileSync(file, 'utf8'))).toEqual({ ...first, ...moved });
    // Windows has no such modes.
    if (process.platform !== 'win32') expect(statSync(file).mode & 0o777).toBe(0o600);
    expect(readdirSync(cwd).sort()).toEqual(['docker-compose.yml', 'package.json', 'production.env']);
  });

  it('gives Caddy the address, and no secret', () => {
    const { cwd, env } = newApp({ 'package.json': '{}', Caddyfile: '' });
    env('app.example.org');
    expect(parseEnv(readFileSync(join(cwd, 'caddy.env'), 'utf8'))).toEqual({ PUBLIC_URL: 'https://app.example.org' });
  });

  it('keeps a sender that the user has chosen, when the domain changes', () => {
    const { env, file } = newApp({ 'package.json': '{}' });
    env('app.example.org', '--smtp-url', 'smtps://smtp.example.org', '--mail-from', 'hello@app.example.org');
    env('new.example.org');
    const settings = { PUBLIC_URL: 'https://new.example.org', MAIL_FROM: 'hello@app.example.org' };
    expect(parseEnv(readFileSync(file, 'utf8'))).toMatchObject(settings);
  });

  it.each([
    ['UTF-16', Buffer.from('\uFEFFADMIN_SECRET=mïne\r\n', 'utf16le')],
    ['big-endian UTF-16', Buffer.from('\uFEFFADMIN_SECRET=mïne\r\n', 'utf16le').swap16()],
  ])('keeps the secrets of a file in %s, which the server reads too', (_, former) => {
    const { env, file } = newApp({ 'package.json': '{}', 'production.env': former });
    expect(env('app.example.org').stdout).toContain('New secrets: JWT_SECRET.');
    expect(parseEnv(readFileSync(file, 'utf8'))).toMatchObject({ ADMIN_SECRET: 'mïne' });
  });

  it('writes nothing outside an app, or over a file that it cannot read', () => {
    const former = Buffer.from('ADMIN_SECRET=mine', 'utf16le');
    const { cwd, env, file } = newApp({ 'production.env': former });
    expect(env('app.example.org')).toMatchObject({ status: 1, stderr: expect.stringContaining('no package.json') });
    writeFileSync(join(cwd, 'package.json'), '{}');
    expect(env('app.example.org')).toMatchObject({ status: 1, stderr: expect.stringContaining('as UTF-8') });
    expect(readFileSync(file)).toEqual(former);
  });
});

describe('the settings for production', () => {
  it('close the server, with secrets that all differ', () => {
    const files = [notes, notes].map((app) => parseEnv(productionSettings(app).text));
    const identities = files.map((file) => readConfiguration({ ...file }, 'host', '/app').identity);
    const closed = { keys: { kind: 'SECRET', secret }, adminSecret: secret };
    expect(identities).toMatchObject([closed, closed]);
    expect(new Set(JSON.stringify(files).match(/[0-9a-f]{64}/g)).size).toBe(4);
  });

  it('keep the lines of their owner, and fill in only a missing secret', () => {
    const former = "\uFEFFexport ADMIN_SECRET='mine'\r\n# Ours\r\nPUBLIC_URL=https://old.example.org\r\nJWT_SECRET=";
    const { text, newSecrets } = productionSettings(notes, former);
    expect(newSecrets).toEqual(['JWT_SECRET']);
    expect(text.replace(/[0-9a-f]{64}/, 'new')).toBe(
      "export ADMIN_SECRET='mine'\r\n# Ours\r\nPUBLIC_URL=https://app.example.org\r\nJWT_SECRET=new",
    );
  });

  it('add no JWT_SECRET to the keys of an identity provider', () => {
    expect(productionSettings(notes, 'JWT_JWKS_FILE=keys.json').newSecrets).toEqual(['ADMIN_SECRET']);
  });

  it('need a mail service for an app that sends mail', () => {
    expect(() => productionSettings({ ...notes, packages: ['nodemailer'] })).toThrow(/^--smtp-url: this app sends/);
  });
});

it.each([
  ['bücher.example', 'https://xn--bcher-kva.example'],
  ['localhost', 'https://localhost'],
  ['http://localhost:8080/', 'http://localhost:8080'],
  ['https://127.0.0.1:3043', 'https://127.0.0.1:3043'],
])('the domain %s is written as %s', (given, origin) => {
  expect(checkedOrigin(given)).toBe(origin);
});

it.each([
  '',
  'app',
  'https://a.org',
  'http://localhost.a.org',
  'http://localhost:99999',
  'a.org/x',
  'a.org:8443',
  '*.a.org',
  'a..org',
  '-a.org',
  '192.0.2.1',
  'a b.org',
])('%j is refused as a domain', (given) => {
  expect(() => checkedOrigin(given)).toThrow(/^domain: .* give a name such as/);
});

it.each(['$HOME', 'a#b', `it's "x"`, 'a\\b`c', 'p@ss:w/rd?', '100%', 'ü (!*)'])(
  'the mail password %s arrives as it was typed, and needs no quotes',
  (password) => {
    for (const typed of [password, encodeURIComponent(password)]) {
      const { href } = checkedSmtpUrl(`smtp://ann@example.org:${typed}@smtp.example.org:587?requireTLS=true`);
      const { username, password: written, host, search } = new URL(href);
      expect([username, written].map(decodeURIComponent)).toEqual(['ann@example.org', password]);
      expect(host + search).toBe('smtp.example.org:587?requireTLS=true');
      expect(withSetting('', 'SMTP_URL', href).trim()).toBe(`SMTP_URL=${href}`);
    }
  },
);

it.each(['', 'smtp.example.org', 'https://a:hunter2@b.org', 'smtp://a:hunter2@', 'smtp://a:hunter2', 'smtp://b:99999'])(
  '%j is refused as a mail URL, without showing the password',
  (given) => {
    expect(() => checkedSmtpUrl(given)).toThrow(/^--smtp-url: (?!.*hunter2)/);
  },
);

it.each([
  ['Notes #1 for $5 <a@b.org>', `'Notes #1 for $5 <a@b.org>'`],
  ['"Notes, Inc." <a@b.org>', `'"Notes, Inc." <a@b.org>'`],
  ["Ann's notes <a@b.org>", `"Ann's notes <a@b.org>"`],
])('the sender %s is written as %s', (sender, written) => {
  const text = withSetting('MAIL_FROM=old', 'MAIL_FROM', checkedSender(sender));
  expect(text).toBe(`MAIL_FROM=${written}`);
  expect(parseEnv(text)).toEqual({ MAIL_FROM: sender });
});

it.each(['Tasks @ Acme', 'Notes, Inc.', 'Re: (tasks)'])('the name %s of a sender gets quotes', (name) => {
  expect(checkedSender(`${name} <a@b.org>`)).toBe(`"${name}" <a@b.org>`);
});

it('a sender is refused if it has no address, or if Node and Compose would read it differently', () => {
  for (const sender of ['Ann', 'Ann <>', 'a,b@c.org', 'The "best" @ Acme <a@b.org>', 'A\nB <a@b.org>'])
    expect(() => checkedSender(sender)).toThrow(/^--mail-from/);
  expect(() => withSetting('', 'MAIL_FROM', "Ann's $5 <a@b.org>")).toThrow(/^MAIL_FROM: an env file cannot hold/);
});

it('tideline secret prints a new secret each time', async () => {
  const first = await runCommand(secretCommand);
  expect(first.stdout).toMatch(/^[0-9a-f]{64}\n$/);
  expect(await runCommand(secretCommand)).not.toEqual(first);
});
