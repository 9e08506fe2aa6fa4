/** An ordinary urql app. */
import { createElement } from 'react';
import { Client, Provider, useMutation, useQuery, useSubscription } from 'urql';
import { tidelineExchange } from '../../../../clients/urql/urql.ts';
import { actions, client, codeOf, joined, type Props, start, type Texts } from './app.ts';
import { type Count, type Hits, operations } from './operations.ts';

const urql = new Client({ url: '/graphql', exchanges: [tidelineExchange(client)] });
const suspending = { suspense: true };

actions.once = async () => (await urql.query<Count>(operations.count, {}).toPromise()).data?.notes.totalCount;
actions.cached = async () => JSON.stringify((await urql.query(operations.texts, {})).data ?? null);

function CountView() {
  const [{ data }, refetch] = useQuery<Count>({ query: operations.count });
  const [, add] = useMutation(operations.add);
  actions.refetch = () => refetch({ requestPolicy: 'network-only' });
  actions.add = async (variables, basedOn) => codeOf((await add(variables, { basedOn })).error);
  return data?.notes.totalCount;
}

function TextsView() {
  return joined(useQuery<{ notes: Texts }>({ query: operations.texts, context: suspending })[0].data?.notes);
}

function HitsView({ id }: Props) {
  return useQuery<Hits>({ query: operations.hits, variables: { id }, pause: id === undefined })[0].data?.note?.hits;
}

function CommentsView() {
  const [{ data, error }] = useQuery<{ comments: Texts }>({ query: operations.comments });
  return codeOf(error) ?? joined(data?.comments);
}

function EventsView() {
  return joined(useSubscription<{ notes: Texts }>({ query: operations.events })[0].data?.notes);
}

start(
  { count: CountView, texts: TextsView, twin: TextsView, hits: HitsView, comments: CommentsView, events: EventsView },
  (views) => createElement(Provider, { value: urql }, views),
);
