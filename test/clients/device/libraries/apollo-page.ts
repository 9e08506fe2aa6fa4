/** An ordinary Apollo app, with the cache code that it had before it went offline. */
import { gql, InMemoryCache, makeVar, type TypedDocumentNode } from '@apollo/client';
import { LocalState } from '@apollo/client/local-state';
import {
  ApolloProvider,
  useFragment,
  useLazyQuery,
  useMutation,
  useQuery,
  useSubscription,
  useSuspenseQuery,
} from '@apollo/client/react';
import { relayStylePagination } from '@apollo/client/utilities';
import { createElement, useEffect } from 'react';
import { createApolloClient } from '../../../../clients/apollo/apollo.ts';
import { actions, client, codeOf, joined, type Props, start, type Texts } from './app.ts';
import { type Count, guess, type Hits, operations, type Paged, textsOfPages } from './operations.ts';

const mark = makeVar('');
const cache = new InMemoryCache({
  typePolicies: {
    Query: { fields: { notes: relayStylePagination(['where']) } },
    Note: { fields: { mark: () => mark() } },
  },
});
const hasPolicies = new URLSearchParams(location.search).has('policies');
const apollo = createApolloClient(client, hasPolicies ? { cache, localState: new LocalState() } : undefined);

const count: TypedDocumentNode<Count> = gql(operations.count);
const texts: TypedDocumentNode<{ notes: Texts }> = gql(operations.texts);
const hits: TypedDocumentNode<Hits> = gql(operations.hits);
const comments: TypedDocumentNode<{ comments: Texts }> = gql(operations.comments);
const events: TypedDocumentNode<{ notes: Texts }> = gql(operations.events);
const addition: TypedDocumentNode<typeof guess> = gql(operations.add);
const fragment: TypedDocumentNode<{ hits: number }> = gql`fragment Hits on Note { hits }`;
const marked: TypedDocumentNode<{ note: { hits: number; mark: string } }> =
  gql`query ($id: ID!) { note(id: $id) { id hits mark @client } }`;
const paged: TypedDocumentNode<Paged> = gql`query Pages($after: String) {
  notes(where: { text: { exists: true } }, orderBy: [{ text: ASC }], first: 2, after: $after) {
    edges { node { id text } }
    pageInfo { endCursor }
  }
}`;

actions.once = async () => (await apollo.query({ query: count })).data?.notes.totalCount;
actions.cached = () => JSON.stringify(apollo.extract());

function CountView() {
  const { data, refetch } = useQuery(count);
  const [add] = useMutation(addition, {
    optimisticResponse: guess,
    refetchQueries: [count, { query: texts }],
    awaitRefetchQueries: true,
    update(cache, { data }) {
      const added = data ? [data.upsertNote.note] : [];
      cache.updateQuery(
        { query: texts },
        (old) => old && { notes: { ...old.notes, nodes: [...old.notes.nodes, ...added] } },
      );
      cache.updateQuery(
        { query: count },
        (old) => old && { notes: { ...old.notes, totalCount: old.notes.totalCount + 1 } },
      );
    },
  });
  actions.refetch = () => refetch();
  actions.add = (variables, basedOn) => add({ variables, context: { basedOn } }).then(() => undefined, codeOf);
  return data?.notes.totalCount;
}

function TextsView() {
  return joined(useSuspenseQuery(texts).data.notes);
}

function UncachedView() {
  return joined(useQuery(texts, { fetchPolicy: 'no-cache' }).data?.notes);
}

function SubscribedView() {
  const { data, subscribeToMore } = useQuery(texts, { fetchPolicy: 'cache-and-network' });
  useEffect(
    () => subscribeToMore({ document: events, updateQuery: () => ({ notes: { nodes: [] } }) }),
    [subscribeToMore],
  );
  return joined(data?.notes);
}

function HitsView({ id }: Props) {
  const note = useQuery(hits, { variables: { id }, skip: id === undefined }).data?.note;
  return note && createElement(HitsFragment, { note });
}

function HitsFragment({ note }: { readonly note: { readonly id: string } }) {
  return useFragment({ fragment, from: { __typename: 'Note', id: note.id } }).data.hits;
}

function MarkedView({ id }: Props) {
  const note = useQuery(marked, { variables: { id } }).data?.note;
  useEffect(() => void (note && mark('!')), [note]);
  return note && `${note.hits}${note.mark}`;
}

function LazyView() {
  const [load, { data }] = useLazyQuery(count);
  actions.lazy = async () => (await load()).data?.notes.totalCount;
  return data?.notes.totalCount;
}

const append = ({ notes }: Paged, { fetchMoreResult: next }: { fetchMoreResult: Paged }): Paged => ({
  notes: { ...next.notes, edges: [...notes.edges, ...next.notes.edges] },
});

function PagesView() {
  const { data, fetchMore } = useQuery(paged);
  const variables = { after: data?.notes.pageInfo.endCursor };
  actions.more = () => fetchMore({ variables, updateQuery: hasPolicies ? undefined : append });
  return textsOfPages(data);
}

const pagedNodes: TypedDocumentNode<{ notes: Texts & Pick<Paged['notes'], 'pageInfo'> }> =
  gql`query Nodes($after: String) {
  notes(where: { text: { exists: true } }, orderBy: [{ text: ASC }], first: 2, after: $after) {
    nodes { id text }
    pageInfo { endCursor }
  }
}`;

function NodesView() {
  const { data, fetchMore } = useQuery(pagedNodes);
  actions.more = () => fetchMore({ variables: { after: data?.notes.pageInfo.endCursor } });
  return joined(data?.notes);
}

function CommentsView() {
  const { data, error } = useQuery(comments);
  return codeOf(error) ?? joined(data?.comments);
}

function EventsView() {
  return joined(useSubscription(events).data?.notes);
}

start(
  {
    lazy: LazyView,
    count: CountView,
    texts: TextsView,
    twin: UncachedView,
    subscribed: SubscribedView,
    hits: HitsView,
    marked: MarkedView,
    pages: new URLSearchParams(location.search).has('nodes') ? NodesView : PagesView,
    comments: CommentsView,
    events: EventsView,
  },
  (children) => createElement(ApolloProvider, { client: apollo, ...{ children } }),
);
