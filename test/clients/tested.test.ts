/** The table in docs/guide/clients-tested.md names every client that the tests install, with its version. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import rootPackage from '../../package.json' with { type: 'json' };
import { blocksOf, guidePages } from '../guide/pages.ts';
import { root } from '../tidy/source-files.ts';
import clientsPackage from './package.json' with { type: 'json' };

const table = readFileSync(join(root, 'docs/guide/clients-tested.md'), 'utf8');
const rows = [...table.matchAll(/^\| \[`([^`]+)`\]\(\S+\) +\| ([\d.]+) +\|/gm)].map(([, name = '', version = '']) => [
  name,
  version,
]);

/** Packages that the tests need beside the clients themselves, such as the servers around an embedded Tideline. */
const tools = new Set([
  '@better-auth/core',
  '@better-auth/test-utils',
  'vitest',
  '@hono/node-server',
  '@noble/hashes',
  'express',
  '@types/express',
  'fastify',
  'hono',
  '@apidevtools/openapi-schemas',
  '@graphql-typed-document-node/core',
  'graphql',
  'fake-indexeddb',
  '@sqlite.org/sqlite-wasm',
  'react',
  '@types/react',
  '@types/react-dom',
  'react-dom',
  'rxjs',
  'wonka',
  '@urql/exchange-auth',
  '@urql/exchange-retry',
  'vega-datasets',
  '@gql.tada/internal',
  '@graphql-codegen/core',
  '@graphql-codegen/typescript',
  '@envelop/core',
  '@sentry/node',
  '@pothos/core',
  'graphql-yoga',
  '@graphql-mesh/transport-http',
]);

const installed = { ...clientsPackage.dependencies, 'graphql-ws': rootPackage.dependencies['graphql-ws'] };

it('docs/guide/clients-tested.md lists each client of the tests, with the version that they run', () => {
  const clients = Object.entries(installed).filter(
    ([name, version]) => !tools.has(name) && !version.startsWith('npm:'),
  );
  expect(rows.length).toBeGreaterThan(10);
  expect(rows.toSorted()).toEqual(clients.toSorted());
});

it('the pages of the clients install packages of the tests, their bindings to React, and their commands', () => {
  const lines = guidePages
    .filter((page) => page.startsWith('docs/clients/'))
    .flatMap(blocksOf)
    .flatMap(({ text }) => [...text.matchAll(/^npm install (?:--save-dev )?(.*)$/gm)]);
  const named = new Set(lines.flatMap(([, names = '']) => names.replaceAll(/@\d+/g, '').split(' ')));
  expect([...named].filter((name) => !(name in installed)).sort()).toEqual([
    '@graphql-codegen/cli',
    '@tanstack/react-db',
  ]);
});
