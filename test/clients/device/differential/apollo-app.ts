/** An ordinary Apollo app, with its own subclass, links and cache. Under the device client, only its set-up differs. */
import {
  type ApolloCache,
  ApolloClient,
  ApolloLink,
  gql,
  HttpLink,
  InMemoryCache,
  type TypedDocumentNode,
} from '@apollo/client';
import { setContext } from '@apollo/client/link/context';
import {
  ApolloProvider,
  createQueryPreloader,
  type QueryRef,
  useBackgroundQuery,
  useQuery,
  useReadQuery,
  useSuspenseFragment,
  useSuspenseQuery,
} from '@apollo/client/react';
import { relayStylePagination } from '@apollo/client/utilities';
import { createElement, startTransition } from 'react';
import { connectApollo, tidelineLink } from '../../../../clients/apollo/apollo.ts';
import {
  headersOf,
  type Mutation,
  type Row,
  type Setup,
  signInText,
  startApp,
  useShown,
  type ViewProps,
} from './app.ts';

type Edge = { readonly __typename?: string; readonly node: Row };

interface Data {
  readonly message?: Row;
  readonly messages?: {
    readonly edges: readonly Edge[];
    readonly pageInfo?: { readonly endCursor?: string; readonly next?: string; readonly hasNextPage: boolean };
  };
}

type Query = TypedDocumentNode<Data, Record<string, unknown>>;

const fields = 'id rank votes';
const edges = `edges { node { ${fields} } }`;
const order = 'orderBy: [{ rank: DESC }]';
const list: Query = gql(`query List { messages(${order}, where: { rank: { gt: 0 } }) { ${edges} } }`);
const loud: Query = gql(
  `query Loud { messages(${order}, where: { rank: { gt: -1 } }) { edges { node { ${fields} loud } } } }`,
);
const quoted: Query = gql(
  `query Quoted { messages(${order}, where: { rank: { gt: -3 } }) { edges { node { ${fields} quote } } } }`,
);
const one: Query = gql(`query One($id: ID!) { message(id: $id) { ${fields} loud } }`);
const byPolicy: Query = gql(`query ByPolicy($after: String) {
  messages(${order}, first: 3, after: $after) { ${edges} pageInfo { endCursor hasNextPage } } }`);
const byAlias: Query = gql(`query ByAlias($from: String) {
  messages(${order}, where: { rank: { gt: -2 } }, first: 3, after: $from) { ${edges} pageInfo { next: endCursor hasNextPage } } }`);
const byKey: Query = gql(
  `query ByKey($last: Int = 999) { messages(${order}, where: { rank: { lt: $last } }, first: 3) { ${edges} } }`,
);

const add = gql(
  `mutation Add($message: MessageCreateInput!) { done: createMessage(message: $message) { message { ${fields} } } }`,
);
const mutations = {
  add,
  spam: add,
  shout: gql(
    `mutation Shout($message: MessageCreateInput!) { done: createMessage(message: $message) { message { ${fields} loud } } }`,
  ),
  vote: gql(
    'mutation Vote($id: ID!) { done: updateMessage(id: $id, increment: { votes: 1 }) { message { id votes } } }',
  ),
  cheer: gql('mutation Cheer($id: ID!) { done: cheer(id: $id) { id votes } }'),
  remove: gql('mutation Remove($id: ID!) { done: removeMessage(id: $id) { deletedIds } }'),
};

const rowsOf = (data?: Data) => (data?.message ? [data.message] : data?.messages?.edges.map(({ node }) => node));

const policyOf = ({ policy }: ViewProps) => ({ fetchPolicy: policy as useSuspenseQuery.FetchPolicy });

const append = (former: Data, { fetchMoreResult: { messages } }: { readonly fetchMoreResult: Data }): Data => ({
  messages: { ...messages, edges: [...(former.messages?.edges ?? []), ...(messages?.edges ?? [])] },
});

/** @param next the variables of the next page */
function useRows(query: Query, props: ViewProps, next?: (data: Data) => Record<string, unknown>) {
  const variables = query === one ? { id: props.id } : {};
  const { data, error, loading, refetch, fetchMore } = useQuery(query, { variables, ...policyOf(props) });
  const updateQuery = query === byPolicy && props.policy !== 'no-cache' ? undefined : append;
  const hasMore = data && data.messages?.pageInfo?.hasNextPage !== false;
  const more = () => hasMore && fetchMore({ variables: next?.(data), updateQuery });
  const isVoid = !data && !loading && !error;
  return useShown(props.name, { rows: rowsOf(data), error, isVoid, refetch: () => refetch(), more });
}

function useSuspending(props: ViewProps, errorPolicy: 'none' | 'all') {
  const options = { ...policyOf(props), errorPolicy, queryKey: [props.name, props.visit] };
  const { data, error, refetch } = useSuspenseQuery(list, options);
  return useShown(props.name, {
    rows: rowsOf(data),
    error,
    isVoid: !data?.messages && !error,
    refetch: () => startTransition(() => void Promise.allSettled([refetch()])),
  });
}

function Reader({ name, queryRef }: { readonly name: string; readonly queryRef: QueryRef<Data> }) {
  const { data } = useReadQuery(queryRef);
  return useShown(name, { rows: rowsOf(data), isVoid: !data?.messages });
}

function Background({ name, visit }: ViewProps) {
  const [queryRef] = useBackgroundQuery(list, { queryKey: [name, visit] });
  return createElement(Reader, { name, queryRef });
}

const pinned: TypedDocumentNode<Row> = gql('fragment Pinned on Message { rank votes }');

/** Shows the pinned message, if another view has loaded it. */
function Fragment({ name, id }: ViewProps) {
  const { data } = useSuspenseFragment({ fragment: pinned, from: { __typename: 'Message', id } });
  return useShown(name, { rows: [data] });
}

/** A router preloads a query, and may show its screen much later. */
function preloadingViews(apollo: ApolloClient) {
  const preload = createQueryPreloader(apollo);
  let preloaded: QueryRef<Data> | undefined;
  const queryRef = (props: ViewProps) => (preloaded ??= preload(list, policyOf(props)));
  return {
    preloading: (props: ViewProps) => useShown(props.name, { isVoid: !queryRef(props) }),
    preloaded: (props: ViewProps) => createElement(Reader, { name: props.name, queryRef: queryRef(props) }),
  };
}

const views = {
  list: (props: ViewProps) => useRows(list, props),
  loud: (props: ViewProps) => useRows(loud, props),
  quoted: (props: ViewProps) => useRows(quoted, props),
  one: (props: ViewProps) => useRows(one, props),
  suspending: (props: ViewProps) => useSuspending(props, 'none'),
  lenient: (props: ViewProps) => useSuspending(props, 'all'),
  background: Background,
  fragment: Fragment,
  byPolicy: (props: ViewProps) => useRows(byPolicy, props, (data) => ({ after: data.messages?.pageInfo?.endCursor })),
  byAlias: (props: ViewProps) => useRows(byAlias, props, (data) => ({ from: data.messages?.pageInfo?.next })),
  byKey: (props: ViewProps) => useRows(byKey, props, (data) => ({ last: rowsOf(data)?.at(-1)?.rank })),
};

function editList(cache: ApolloCache, edit: (edges: readonly Edge[]) => readonly Edge[], query = list): void {
  cache.updateQuery(
    { query },
    (data) => data?.messages && { messages: { ...data.messages, edges: edit(data.messages.edges) } },
  );
}

const creates = ({ action }: Mutation) => action === 'shout' || mutations[action] === add;

function guessOf(mutation: Mutation): object {
  const { action, id, rank, votes } = mutation;
  const message = { __typename: 'Message', id: creates(mutation) ? 'guess' : id, rank, votes, loud: `${votes}!` };
  return action === 'cheer' ? message : { __typename: 'Payload', message, deletedIds: [id] };
}

function newCache(): InMemoryCache {
  const { merge } = relayStylePagination();
  const messages: ReturnType<typeof relayStylePagination> = {
    keyArgs: ['where'],
    merge: (existing, incoming, options) =>
      options.args?.where || typeof merge !== 'function'
        ? (incoming as typeof existing & object)
        : merge(existing, incoming, options),
  };
  return new InMemoryCache({ typePolicies: { Query: { fields: { messages } } } });
}

class OwnClient extends ApolloClient {}

export function start({ client, url, token }: Setup) {
  const auth = setContext(async () => ({ headers: headersOf({ token }) }));
  const link = ApolloLink.from([auth, client ? tidelineLink(client) : new HttpLink({ uri: url })]);
  const apollo = new OwnClient({ link, cache: newCache(), devtools: { enabled: false } });
  if (client) connectApollo(client, apollo);
  return startApp({
    views: { ...views, ...preloadingViews(apollo) },
    provide(children) {
      const props = { client: apollo, children };
      return createElement(ApolloProvider, props);
    },
    signIn: (person) => apollo.mutate({ mutation: gql(signInText), variables: { person } }),
    mutate(mutation) {
      const { action, id, rank, message, context } = mutation;
      return apollo.mutate<{ done: Data }>({
        mutation: mutations[action],
        variables: creates(mutation) ? { message } : { id },
        context,
        optimisticResponse: { done: guessOf(mutation) },
        update(cache, { data }) {
          const node = creates(mutation) && data?.done.message;
          if (node) editList(cache, (edges) => [{ __typename: 'MessageEdge', node }, ...edges]);
          if (node && action === 'shout')
            editList(cache, (edges) => [{ __typename: 'MessageEdge', node }, ...edges], loud);
          if (action === 'remove') editList(cache, (edges) => edges.filter(({ node }) => node.rank !== rank));
        },
      });
    },
  });
}
