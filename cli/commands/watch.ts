/** `tideline watch`: shows a live query as a table. docs/guide/command-line.md, section "Watch". */
import { Command } from 'commander';
import type { FormattedExecutionResult } from 'graphql';
import { createClient } from 'graphql-ws';
import { WebSocket } from 'ws';
import { queryLimits } from '../../common/limits/queries.ts';
import { bearerIn, jsonObject, stopOnInterrupt, urlOption, wholeNumber } from '../client/command-line.ts';
import { type Mark, type Row, tableOf } from '../client/live-table.ts';
import { count } from '../client/progress.ts';
import type { Document } from '../client/reading.ts';
import { remedyIfAway } from '../client/server.ts';

interface Options {
  readonly where?: Document;
  readonly order?: string;
  readonly descending?: true;
  readonly first: number;
  readonly url: string;
}

interface LiveEvent {
  readonly documents: {
    readonly initial: boolean;
    readonly nodes: readonly { readonly _id: string; readonly value: Row['value'] }[];
    readonly inserted: readonly { readonly node: { readonly _id: string } }[];
    readonly updated: readonly { readonly node: { readonly _id: string } }[];
    readonly moved: readonly { readonly _id: string }[];
  };
}

const liveQuery = /* GraphQL */ `
  subscription Watch($collection: String!, $where: Filter, $orderBy: [Order!], $first: Int) {
    documents(collection: $collection, where: $where, orderBy: $orderBy, first: $first) {
      initial
      nodes { _id value }
      inserted { node { _id } }
      updated { node { _id } }
      moved { _id }
    }
  }
`;

export const command = new Command('watch')
  .description('Shows the documents of a collection as a table that follows every change.')
  .argument('<collection>')
  .option('--where <filter>', 'a Filter of the API, such as {"path":"done","eq":false}', jsonObject)
  .option('--order <field>', 'sorts by this field instead of _id')
  .option('--descending', 'sorts the other way round')
  .option('--first <documents>', 'how many to show', wholeNumber(1, queryLimits.pageSize), 20)
  .addOption(urlOption())
  .action(watch);

async function watch(collection: string, { where, order = '_id', descending, first, url }: Options): Promise<void> {
  const secret = bearerIn(process.env);
  const stopped = stopOnInterrupt();
  let isAway = false;
  let drawnLines = 0;
  const client = createClient({
    url: url.replace(/^http/, 'ws'),
    webSocketImpl: WebSocket,
    connectionParams: secret === undefined ? {} : { authorization: `Bearer ${secret}` },
    retryAttempts: Number.POSITIVE_INFINITY,
    // A server that refuses the secret refuses it again.
    shouldRetry: (event) => !(typeof event === 'object' && event !== null && 'code' in event && event.code === 4401),
    on: {
      connected: () => {
        isAway = false;
      },
      closed: (event) => {
        // The client itself closes with 1000, once its subscription has ended.
        if (Object(event).code === 1000) return;
        if (!isAway && !stopped.aborted) console.error(`${url} is away: trying again. ${remedyIfAway}`);
        isAway = true;
        drawnLines = 0;
      },
    },
  });
  const orderBy = [{ path: order, direction: descending ? 'DESC' : 'ASC' }];
  const events = client.iterate<LiveEvent>({
    query: liveQuery,
    variables: { collection, where, orderBy, first },
    extensions: { asAdmin: true, generic: true },
  });
  stopped.addEventListener('abort', () => void events.return?.());
  for await (const data of dataOf(events)) {
    const lines = [...linesOf(data), `${count(data.documents.nodes.length)} documents of ${collection}; Ctrl-C ends`];
    // On a terminal, the table replaces the former one.
    if (process.stdout.isTTY && drawnLines > 0) process.stdout.write(`\u001b[${drawnLines}A\u001b[0J`);
    process.stdout.write(`${lines.join('\n')}\n`);
    drawnLines = lines.length;
  }
  await client.dispose();
}

/** graphql-ws throws the errors of a refused subscription as a list. */
async function* dataOf(events: AsyncIterable<FormattedExecutionResult<LiveEvent, unknown>>): AsyncIterable<LiveEvent> {
  try {
    for await (const { data, errors } of events) {
      if (errors !== undefined) throw errors;
      if (data != null) yield data;
    }
  } catch (thrown) {
    throw Array.isArray(thrown) ? new Error(thrown.map(({ message }) => message).join('\n')) : thrown;
  }
}

function linesOf({ documents: { initial, nodes, inserted, updated, moved } }: LiveEvent): readonly string[] {
  const marked = new Map<string, Mark>();
  for (const { node } of updated) marked.set(node._id, 'changed');
  for (const { _id } of moved) marked.set(_id, 'moved');
  if (!initial) for (const { node } of inserted) marked.set(node._id, 'new');
  const { stdout } = process;
  return tableOf({
    rows: nodes.map(({ _id, value }) => ({ id: _id, value })),
    marked,
    // Pipes have no width, and some terminals do not know theirs.
    width: stdout.columns || 120,
    isColoured: stdout.isTTY && stdout.hasColors(),
  });
}
