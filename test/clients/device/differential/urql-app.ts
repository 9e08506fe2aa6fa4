/** An ordinary urql app. Under the device client, only its last exchange differs. */
import { authExchange } from '@urql/exchange-auth';
import { type Cache, cacheExchange as graphcache } from '@urql/exchange-graphcache';
import { relayPagination } from '@urql/exchange-graphcache/extras';
import { retryExchange } from '@urql/exchange-retry';
import { createElement, type ReactNode, useEffect, useState } from 'react';
import {
  Client,
  cacheExchange,
  fetchExchange,
  gql,
  mapExchange,
  Provider,
  type RequestPolicy,
  useClient,
  useQuery,
} from 'urql';
import { valueAt } from '../../../../clients/libraries/data.ts';
import { tidelineExchange } from '../../../../clients/urql/urql.ts';
import { headersOf, type Row, type Setup, signInText, startApp, useShown, type ViewProps } from './app.ts';

export interface UrqlOptions {
  /** `replaced`: the plain app has the document cache, and the device client takes its place. */
  readonly cache: 'document' | 'normalized' | 'replaced';
  readonly suspense: boolean;
}

interface Data {
  readonly message?: Row;
  readonly messages?: { edges: { node: Row }[]; pageInfo?: { endCursor: string; hasNextPage: boolean } };
}

const order = 'orderBy: [{ rank: DESC }]';
const fields = 'id rank votes';
const list = gql<Data>(
  `query List { messages(${order}, where: { rank: { gt: 0 } }) { edges { node { ${fields} } } } }`,
);
const loud = gql<Data>(
  `query Loud { messages(${order}, where: { rank: { gte: 0 } }) { edges { node { ${fields} loud } } } }`,
);
const quoted = gql<Data>(
  `query Quoted { messages(${order}, where: { rank: { gt: -3 } }) { edges { node { ${fields} quote } } } }`,
);
const one = gql<Data>(`query One($id: ID!) { message(id: $id) { ${fields} loud } }`);
const page = gql<Data>(`query Page($first: Int = 3, $after: String) { messages(${order}, first: $first, after: $after) {
  edges { node { ${fields} } } pageInfo { endCursor hasNextPage } } }`);

const add = `mutation Add($message: MessageCreateInput!) { createMessage(message: $message) { message { ${fields} } } }`;
const mutations = {
  add,
  spam: add,
  shout: `mutation Shout($message: MessageCreateInput!) { createMessage(message: $message) { message { ${fields} loud } } }`,
  vote: 'mutation Vote($id: ID!) { updateMessage(id: $id, increment: { votes: 1 }) { message { id votes } } }',
  cheer: 'mutation Cheer($id: ID!) { cheer(id: $id) { id votes } }',
  remove: 'mutation Remove($id: ID!) { removeMessage(id: $id) { deletedIds } }',
};

function useRows(query: typeof list, variables: object, policy: string) {
  const [{ data, error, fetching }, execute] = useQuery({ query, variables, requestPolicy: policy as RequestPolicy });
  const rows = data?.message ? [data.message] : data?.messages?.edges.map(({ node }) => node);
  const pageInfo = data?.messages?.pageInfo;
  const next = pageInfo?.hasNextPage ? pageInfo.endCursor : undefined;
  const isVoid = !data && !fetching && !error;
  return { rows, error, isVoid, next, refetch: () => execute({ requestPolicy: 'network-only' }) };
}

function Growing({ name, policy }: ViewProps) {
  const [first, setFirst] = useState(3);
  return useShown(name, { ...useRows(page, { first }, policy), more: () => setFirst(first + 3) });
}

/** Reads the list once, without a query hook. */
function Awaited({ name, policy }: ViewProps) {
  const urql = useClient();
  const [data, setData] = useState<Data>();
  useEffect(() => {
    urql.query(list, {}, { requestPolicy: policy as RequestPolicy }).then((result) => setData(result.data));
  }, [urql, policy]);
  return useShown(name, { rows: data?.messages?.edges.map(({ node }) => node) });
}

/** Graphcache merges the pages. */
function Merged({ name, policy }: ViewProps) {
  const [after, setAfter] = useState<string>();
  const shown = useRows(page, { after }, policy);
  return useShown(name, { ...shown, more: () => setAfter(shown.next ?? after) });
}

/** A component for each page, with the cursors in the list's state, as in urql's guide. */
function Stacked(props: ViewProps) {
  const [cursors, setCursors] = useState<(string | undefined)[]>([undefined]);
  return createElement(StackedPage, { ...props, cursors, load: (cursor) => setCursors([...cursors, cursor]) });
}

interface PageProps extends ViewProps {
  readonly cursors: readonly (string | undefined)[];
  readonly above?: readonly Row[] | undefined;
  readonly error?: unknown;
  load(cursor: string): void;
}

function StackedPage(props: PageProps): ReactNode {
  const [after, ...cursors] = props.cursors;
  const { rows: own, error = props.error, next, refetch } = useRows(page, { after }, props.policy);
  const rows = props.above ? [...props.above, ...(own ?? [])] : own;
  if (cursors.length > 0) return createElement(StackedPage, { ...props, cursors, above: rows, error });
  return createElement(End, { name: props.name, rows, error, refetch, more: () => next && props.load(next) });
}

const End = (props: Parameters<typeof useShown>[1] & { readonly name: string }) => useShown(props.name, props);

const views = {
  list: ({ name, policy }: ViewProps) => useShown(name, useRows(list, {}, policy)),
  loud: ({ name, policy }: ViewProps) => useShown(name, useRows(loud, {}, policy)),
  quoted: ({ name, policy }: ViewProps) => useShown(name, useRows(quoted, {}, policy)),
  one: ({ name, policy, id }: ViewProps) => useShown(name, useRows(one, { id }, policy)),
  awaited: Awaited,
  growing: Growing,
  merged: Merged,
  stacked: Stacked,
};

function editList(cache: Cache, edit: (edges: { node: Row }[]) => { node: Row }[], query = list): void {
  cache.updateQuery({ query }, (data) =>
    data?.messages ? { ...data, messages: { ...data.messages, edges: edit(data.messages.edges) } } : null,
  );
}

function normalizedCache() {
  const voted = (id: unknown, cache: Cache) => {
    const message = { __typename: 'Message', id: String(id) };
    return { ...message, votes: Number(cache.resolve(message, 'votes')) + 1 };
  };
  const merge = relayPagination();
  return graphcache({
    resolvers: {
      Query: {
        messages: (parent, args, cache, info) =>
          args.where ? cache.resolve('Query', 'messages', args) : merge(parent, args, cache, info),
      },
    },
    optimistic: {
      cheer: ({ id }, cache) => voted(id, cache),
      updateMessage: ({ id }, cache) => ({ __typename: 'MessagePayload', message: voted(id, cache) }),
      createMessage: (_, __, { variables: { id, rank } }) => ({
        __typename: 'MessagePayload',
        message: { __typename: 'Message', id: String(id), rank: Number(rank), votes: 0, loud: '0!' },
      }),
    },
    updates: {
      Mutation: {
        createMessage({ createMessage }, { message }, cache) {
          const node = (createMessage as Data | null)?.message;
          if (!node) return;
          const queries = valueAt(message, ['text']) === 'shout' ? [list, page, loud] : [list, page];
          for (const query of queries)
            editList(cache, (edges) => [{ __typename: 'MessageEdge', node }, ...edges], query);
        },
        removeMessage: (_, __, cache, { variables }) =>
          editList(cache, (edges) => edges.filter(({ node }) => node.rank !== variables.rank)),
      },
    },
  });
}

export function start({ client, url, token, options }: Setup) {
  const { cache, suspense } = options as UrqlOptions;
  const caches = cache === 'replaced' && client ? [] : [cache === 'normalized' ? normalizedCache() : cacheExchange];
  const auth = authExchange(async ({ appendHeaders }) => ({
    addAuthToOperation: (operation) => appendHeaders(operation, headersOf({ token })),
    didAuthError: () => false,
    refreshAuth: async () => undefined,
  }));
  const retry = retryExchange({ initialDelayMs: 100, randomDelay: false });
  const exchanges = [mapExchange({}), ...caches, auth, retry, client ? tidelineExchange(client) : fetchExchange];
  const urql = new Client({ url, exchanges, suspense, preferGetMethod: false });
  return startApp({
    views,
    provide: (children) => createElement(Provider, { value: urql }, children),
    signIn: (person) => urql.mutation(signInText, { person }).toPromise(),
    async mutate({ action, id, rank, message, context }) {
      const { error } = await urql.mutation(
        mutations[action],
        { id, rank, message },
        { ...context, additionalTypenames: ['Message'] },
      );
      if (error) throw error;
    },
  });
}
