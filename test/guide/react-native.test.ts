/** The advice of docs/clients/react-native.md for development. */
import { IncomingMessage } from 'node:http';
import { Socket } from 'node:net';
import { expect, it } from 'vitest';
import { type AccessPolicy, refusal } from '../../server/http/origin-policy.ts';
import { Origins } from '../../server/http/origins.ts';
import { readPage } from './pages.ts';

const page = readPage('docs/clients/react-native.md');

const developing = (origins: string): AccessPolicy => ({
  corsOrigins: Origins.parse(origins),
  publicUrl: undefined,
  trustedHops: 0,
  hasTls: false,
  loopback: true,
});

it("The page's setting lets a development server admit the Android emulator's requests and sockets", () => {
  const setting = /`CORS_ORIGINS=(.+?)`/.exec(page)?.[1] ?? '';
  const host = '10.0.2.2:4000';
  const post = Object.assign(new IncomingMessage(new Socket()), { method: 'POST', headers: { host } });
  const upgrade = Object.assign(new IncomingMessage(new Socket()), { headers: { host, origin: `http://${host}` } });

  expect(refusal(post, developing(''))?.subject).toBe(`host ${host}`);
  expect(refusal(post, developing(setting))).toBeUndefined();
  expect(refusal(upgrade, developing(setting), true)).toBeUndefined();
});
