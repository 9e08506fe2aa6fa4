/**
 * Mounts Tideline at /api in each kind of host, with and without a plugin, and prints their addresses as JSON. With the
 * argument `next`, it first sets a global as Next.js does, which makes Yoga choose Node's own Fetch API.
 */
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import { getRequestListener } from '@hono/node-server';
import express from 'express';
import { Hono } from 'hono';
import { collection, defineCollections, string } from '../../definitions/language.ts';
import { createTideline } from '../../server/embedded.ts';

if (process.argv[2] === 'next') Object.assign(globalThis, { __NEXT_HOST: true });

async function listen(server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const address = server.address();
  if (typeof address !== 'object' || address === null) throw new Error('the server has no port');
  return `http://127.0.0.1:${address.port}/api`;
}

async function openHosts(dataDir: string, plugins?: readonly object[]) {
  const collections = defineCollections({ notes: collection('Note', { text: string() }) }, plugins && { plugins });
  const tideline = await createTideline({ collections, dataDir, access: 'open', publicUrl: 'http://127.0.0.1/api' });
  await tideline.ready;
  const hono = new Hono().all('/api/*', (context) => tideline.fetch(context.req.raw));
  return {
    'node:http': await listen(createServer(tideline.handler)),
    Express: await listen(createServer(express().use('/api', tideline.handler))),
    Hono: await listen(createServer(getRequestListener(hono.fetch, { overrideGlobalObjects: false }))),
  };
}

const readsRequest = {
  onRequest({ url }: { readonly url: URL }) {
    if (url.pathname === '') throw new Error('the request has no path');
  },
};
const hosts = { without: await openHosts('plain'), with: await openHosts('plugged', [readsRequest]) };
console.log(`hosts: ${JSON.stringify(hosts)} end`);
