/** An ordinary Relay app with its own store. Under the device client, only the making of its environment differs. */
import { createElement, useEffect } from 'react';
import {
  type PreloadedQuery,
  RelayEnvironmentProvider,
  useLazyLoadQuery,
  usePaginationFragment,
  usePreloadedQuery,
  useQueryLoader,
  useRelayEnvironment,
} from 'react-relay';
import {
  type ConcreteRequest,
  ConnectionHandler,
  commitMutation,
  Environment,
  type FetchPolicy,
  fetchQuery,
  Network,
  RecordSource,
  type RecordSourceSelectorProxy,
  Store,
} from 'relay-runtime';
import { createRelayEnvironment } from '../../../../clients/relay/relay.ts';
import { encodeGlobalId } from '../../../../resolvers/global-ids.ts';
import { headersOf, type Mutation, type Row, type Setup, startApp, useShown, type ViewProps } from './app.ts';
import type { ArtefactName } from './relay-operations.ts';

interface Data {
  readonly message?: Row;
  readonly messages?: { readonly edges: readonly { readonly node: Row }[] };
}

type Key = { ' $data'?: Data; ' $fragmentSpreads': never };

interface Query {
  readonly response: Data & Key & { readonly chat: Key };
  readonly variables: Record<string, unknown>;
}

let artefacts: Readonly<Record<ArtefactName, ConcreteRequest>>;

const rowsOf = ({ message, messages }: Data) => (message ? [message] : messages?.edges.map(({ node }) => node));

/** Relay remembers a failed query for five minutes, unless the app gives another key. */
const useData = (query: ArtefactName, { policy, id, visit }: ViewProps) =>
  useLazyLoadQuery<Query>(artefacts[query], { id }, { fetchPolicy: policy as FetchPolicy, fetchKey: visit });

const lazyView = (query: ArtefactName) => (props: ViewProps) => {
  const environment = useRelayEnvironment();
  const refetch = () => fetchQuery(environment, artefacts[query], { id: props.id }).toPromise();
  const data = useData(query, props);
  const isVoid = data.message === undefined && data.messages === undefined;
  return useShown(props.name, { rows: rowsOf(data), isVoid, refetch });
};

function Loader({ name, policy }: ViewProps) {
  const [loaded, load] = useQueryLoader<Query>(artefacts.AppListQuery);
  useEffect(() => load({}, { fetchPolicy: policy as FetchPolicy }), [load, policy]);
  return loaded && createElement(Preloaded, { name, loaded });
}

function Preloaded({ name, loaded }: { readonly name: string; readonly loaded: PreloadedQuery<Query> }) {
  return useShown(name, { rows: rowsOf(usePreloadedQuery<Query>(artefacts.AppListQuery, loaded)) });
}

function Forward(props: ViewProps) {
  const { data, loadNext, hasNext, refetch } = usePaginationFragment(
    artefacts.App_forward,
    useData('AppForwardQuery', props),
  );
  return useShown(props.name, {
    rows: rowsOf(data),
    more: () => hasNext && loadNext(3),
    refetch: () => refetch({}, { fetchPolicy: 'network-only' }),
  });
}

function Backward(props: ViewProps) {
  const { data, loadPrevious, hasPrevious } = usePaginationFragment(
    artefacts.App_backward,
    useData('AppBackwardQuery', props).chat,
  );
  return useShown(props.name, { rows: rowsOf(data)?.toReversed(), more: () => hasPrevious && loadPrevious(3) });
}

const views = {
  list: lazyView('AppListQuery'),
  loud: lazyView('AppLoudQuery'),
  quoted: lazyView('AppQuotedQuery'),
  one: lazyView('AppOneQuery'),
  preloaded: Loader,
  forward: Forward,
  backward: Backward,
};

function prependLoud(store: RecordSourceSelectorProxy): void {
  const list = store.getRoot().getLinkedRecord('messages', { orderBy: [{ rank: 'DESC' }] });
  const node = store.getRootField('createMessage')?.getLinkedRecord('message');
  if (!list || !node) return;
  const edge = ConnectionHandler.createEdge(store, list, node, 'MessageEdge');
  list.setLinkedRecords([edge, ...(list.getLinkedRecords('edges') ?? [])], 'edges');
}

function configOf(environment: Environment, { action, id, rank, votes, message }: Mutation) {
  const isStored = (id: string) => environment.getStore().getSource().has(id);
  const rootIds = ['List_messages', 'Forward_messages'].map((key) =>
    ConnectionHandler.getConnectionID('client:root', key),
  );
  const backwardId = ConnectionHandler.getConnectionID(
    encodeGlobalId({ view: 'typed', collection: 'chats', id: 'ours' }),
    'Backward_messages',
  );
  if (action === 'vote') {
    return {
      mutation: artefacts.AppVoteMutation,
      variables: { id },
      optimisticResponse: { updateMessage: { message: { id, votes } } },
    };
  }
  if (action === 'cheer') {
    const optimisticUpdater = (store: RecordSourceSelectorProxy) => {
      const record = store.get(id);
      record?.setValue(Number(record.getValue('votes')) + 1, 'votes');
    };
    return { mutation: artefacts.AppCheerMutation, variables: { id }, optimisticUpdater };
  }
  if (action === 'remove') {
    const variables = { id, lists: [...rootIds, backwardId].filter(isStored) };
    return {
      mutation: artefacts.AppRemoveMutation,
      variables,
      optimisticResponse: { removeMessage: { deletedIds: [id] } },
    };
  }
  if (action === 'shout') {
    return {
      mutation: artefacts.AppShoutMutation,
      variables: { message },
      optimisticResponse: { createMessage: { message: { id: `guess ${rank}`, rank, votes, loud: `${votes}!` } } },
      optimisticUpdater: prependLoud,
      updater: prependLoud,
    };
  }
  const updater = (store: RecordSourceSelectorProxy) => {
    const list = store.get(backwardId);
    const node = store.getRootField('createMessage')?.getLinkedRecord('message');
    if (list && node)
      ConnectionHandler.insertEdgeAfter(list, ConnectionHandler.createEdge(store, list, node, 'MessageEdge'));
  };
  return {
    mutation: artefacts.AppAddMutation,
    variables: { message, lists: rootIds.filter(isStored) },
    optimisticResponse: { createMessage: { message: { id: `guess ${rank}`, rank, votes } } },
    optimisticUpdater: updater,
    updater,
  };
}

export function start({ client, url, token, options }: Setup) {
  const { compiled, isStrict } = options as { compiled: typeof artefacts; isStrict: boolean };
  artefacts = compiled;
  const network = Network.create(async ({ text: query }, variables) => {
    const headers = { ...headersOf({ token }), 'content-type': 'application/json' };
    const response = await fetch(url, { method: 'POST', headers, body: JSON.stringify({ query, variables }) });
    return await response.json();
  });
  const store = new Store(new RecordSource());
  const environment = client ? createRelayEnvironment(client, { store }) : new Environment({ network, store });
  return startApp({
    views,
    isStrict,
    provide(children) {
      const props = { environment, children };
      return createElement(RelayEnvironmentProvider, props);
    },
    signIn: (person) =>
      new Promise((onCompleted, onError) => {
        commitMutation(environment, {
          mutation: artefacts.AppSignInMutation,
          variables: { person },
          onCompleted,
          onError,
        });
      }),
    mutate: (mutation) =>
      new Promise((resolve, reject) => {
        commitMutation<Record<'response' | 'variables' | 'rawResponse', Record<string, unknown>>>(environment, {
          ...configOf(environment, mutation),
          cacheConfig: { metadata: mutation.context },
          onCompleted: (data, errors) => (errors ? reject(errors) : resolve(data)),
          onError: reject,
        });
      }),
  });
}
