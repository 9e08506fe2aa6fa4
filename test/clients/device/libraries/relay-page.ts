/** An ordinary Relay app, with the updaters that it had before it went offline. */
import { createElement, useEffect, useMemo, useState } from 'react';
import {
  fetchQuery,
  type PreloadedQuery,
  RelayEnvironmentProvider,
  useLazyLoadQuery,
  useMutation,
  usePaginationFragment,
  usePreloadedQuery,
  useQueryLoader,
  useSubscription,
} from 'react-relay';
import { type ConcreteRequest, ConnectionHandler, type RecordSourceSelectorProxy } from 'relay-runtime';
import { createRelayEnvironment } from '../../../../clients/relay/relay.ts';
import { actions, client, codeOf, joined, type Props, start, type Texts } from './app.ts';
import { type Count, type Hits, type Paged, textsOfPages } from './operations.ts';

/** What the compiler made, by name. */
declare const artefacts: Readonly<
  Record<
    | `App${'Count' | 'Texts' | 'Hits' | 'Comments' | 'Pages'}Query`
    | 'AppAddMutation'
    | 'AppEventsSubscription'
    | 'App_pages',
    ConcreteRequest
  >
>;

type Operation<Data> = { readonly response: Data; readonly variables: Record<string, unknown> };

const environment = createRelayEnvironment(client);

actions.cached = () => JSON.stringify(environment.getStore().getSource());
actions.once = async () => {
  const fetched = fetchQuery<Operation<Count>>(environment, artefacts.AppCountQuery, {});
  return (await fetched.toPromise())?.notes.totalCount;
};

function updater(store: RecordSourceSelectorProxy) {
  const counted = store.getRoot().getLinkedRecord('notes', { orderBy: [{ text: 'ASC' }] });
  counted?.setValue(Number(counted.getValue('totalCount')) + 1, 'totalCount');
  const list = ConnectionHandler.getConnection(store.getRoot(), 'App_notes');
  const note = store.getRootField('upsertNote')?.getLinkedRecord('note');
  if (list && note)
    ConnectionHandler.insertEdgeAfter(list, ConnectionHandler.createEdge(store, list, note, 'NoteEdge'));
}

function CountView() {
  const { notes } = useLazyLoadQuery<Operation<Count>>(artefacts.AppCountQuery, {});
  const [add] = useMutation(artefacts.AppAddMutation);
  actions.refetch = () => fetchQuery(environment, artefacts.AppCountQuery, {}).toPromise();
  actions.add = (variables, basedOn) =>
    new Promise((resolve) => {
      const config = { variables, updater, optimisticUpdater: updater, cacheConfig: { metadata: { basedOn } } };
      add({
        ...config,
        onCompleted: (_, errors) => resolve(codeOf(errors ?? undefined)),
        onError: (error) => resolve(codeOf(error)),
      });
    });
  return notes.totalCount;
}

type TextsQuery = Operation<{ notes: Texts }>;

function TextsView() {
  return joined(useLazyLoadQuery<TextsQuery>(artefacts.AppTextsQuery, {}).notes);
}

function LoaderView() {
  const [loaded, load] = useQueryLoader<TextsQuery>(artefacts.AppTextsQuery);
  useEffect(() => load({}), [load]);
  return loaded && createElement(Preloaded, { loaded });
}

function Preloaded({ loaded }: { readonly loaded: PreloadedQuery<TextsQuery> }) {
  return joined(usePreloadedQuery<TextsQuery>(artefacts.AppTextsQuery, loaded).notes);
}

const HitsView = ({ id }: Props) => id && createElement(HitsOfNote, { id });

function HitsOfNote({ id }: Props) {
  return useLazyLoadQuery<Operation<Hits>>(artefacts.AppHitsQuery, { id }).note?.hits;
}

function PagesView() {
  const key = useLazyLoadQuery<Operation<{ ' $data'?: Paged; ' $fragmentSpreads': never }>>(
    artefacts.AppPagesQuery,
    {},
  );
  const { data, loadNext } = usePaginationFragment(artefacts.App_pages, key);
  actions.more = () => new Promise((onComplete) => loadNext(2, { onComplete }));
  return textsOfPages(data);
}

function CommentsView({ id: fetchKey }: Props) {
  return joined(
    useLazyLoadQuery<Operation<{ comments: Texts }>>(artefacts.AppCommentsQuery, {}, { fetchKey }).comments,
  );
}

function EventsView() {
  const [data, onNext] = useState<{ notes: Texts } | null>();
  useSubscription<TextsQuery>(
    useMemo(() => ({ subscription: artefacts.AppEventsSubscription, variables: {}, onNext }), []),
  );
  return joined(data?.notes);
}

start(
  {
    count: CountView,
    texts: TextsView,
    twin: LoaderView,
    hits: HitsView,
    pages: PagesView,
    comments: CommentsView,
    events: EventsView,
  },
  (children) => createElement(RelayEnvironmentProvider, { environment, ...{ children } }),
);
