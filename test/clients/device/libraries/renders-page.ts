/** Shows the user's notes with the hook that the address names, and records each render. */
import * as tanstack from '@tanstack/react-query';
import { parse } from 'graphql';
import { createElement, type ReactNode, Suspense } from 'react';
import { flushSync } from 'react-dom';
import { createRoot } from 'react-dom/client';
import { RelayEnvironmentProvider, useLazyLoadQuery } from 'react-relay';
import type { ConcreteRequest } from 'relay-runtime';
import { Client, Provider, useQuery } from 'urql';
import { createClient } from '../../../../clients/client/client.ts';
import { connect, liveQueryOptions } from '../../../../clients/react-query/react-query.ts';
import { createRelayEnvironment } from '../../../../clients/relay/relay.ts';
import { tidelineExchange } from '../../../../clients/urql/urql.ts';

declare const artefacts: { readonly AppNotesQuery: ConcreteRequest };

const search = new URLSearchParams(location.search);
let token = String(search.get('token'));
const accessToken = () => (search.has('async') ? Promise.resolve(token) : token);
const options = { url: String(search.get('server')), accessToken };
const client = createClient({ ...options, sync: [{ collection: 'notes' }] });
const environment = createRelayEnvironment(client);
const urql = new Client({ url: '/graphql', exchanges: [tidelineExchange(client)] });
const queryClient = new tanstack.QueryClient();
const connection = connect(queryClient, options);
const query = '{ notes { nodes { text } } }';
const live = liveQueryOptions(parse(`subscription ${query}`));
const suspending = { suspense: true };

const hooks: Readonly<Record<string, () => unknown>> = {
  'TanStack Query': function useNotes() {
    return tanstack.useQuery(live, queryClient).data;
  },
  'TanStack Query, suspending': function useNotes() {
    return tanstack.useSuspenseQuery(live, queryClient).data;
  },
  'Relay, suspending': function useNotes() {
    return useLazyLoadQuery(artefacts.AppNotesQuery, {});
  },
  urql: function useNotes() {
    return useQuery({ query })[0].data;
  },
  'urql, suspending': function useNotes() {
    return useQuery({ query, context: suspending })[0].data;
  },
};

/** By the name of a view, the text of the note in each render. */
const renders = new Map<string, string[]>();

function View({ name }: { readonly name: string }): string {
  const data = hooks[String(search.get('hook'))]?.();
  const text = /"text":"(\w+)"/.exec(JSON.stringify(data ?? null))?.[1] ?? 'nothing';
  renders.set(name, [...(renders.get(name) ?? []), text]);
  return `${name}: ${text}. `;
}

const root = createRoot(document.body.appendChild(document.createElement('main')));

function show(names: readonly string[]): void {
  const views = names.map((name) => createElement(Suspense, { key: name }, createElement(View, { name })));
  const children: ReactNode = createElement(Provider, { value: urql }, views);
  const props = { environment, children };
  flushSync(() => root.render(createElement(RelayEnvironmentProvider, props)));
}

const app = {
  rendersOf: (name: string) => renders.get(name) ?? [],
  async signIn(next: string, names: readonly string[]) {
    token = next;
    if (search.has('async')) await Promise.all([client.connection.user(), connection.user()]);
    renders.clear();
    show(names);
  },
};
export type App = typeof app;

Object.assign(globalThis, { app });
show(['first']);
