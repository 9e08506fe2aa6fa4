/** The users of one server: subscribers, and writers, who each write again after each answer. */
import { WebSocket } from 'ws';
import { answerQuestions } from './site/child.ts';
import { HttpConnection, requestBytes } from './site/http-client.ts';

/** Subscriptions on one socket each. */
export interface Subscribing {
  readonly port: number;
  /** The payload of connection_init, and the variables of the subscription, by subscriber. */
  readonly subscribers: readonly { readonly init: object; readonly variables: object }[];
  readonly query: string;
}

export interface Sending {
  readonly port: number;
  /** Whole lines. */
  readonly headers: readonly string[];
  readonly query: string;
  /** The variables of all requests, in order. */
  readonly variables: readonly object[];
  /** The events that subscribers receive for each request. */
  readonly events: number;
  /** How many requests are under way; 16 by default. */
  readonly writers?: number | undefined;
}

const fail = (problem: string): never => {
  console.error(problem);
  process.exit(1);
};

/** How many sockets connect at the same time. */
const connecting = 100;

let arrived = 0;
let received: () => void = () => {};

answerQuestions({
  subscribe: (subscribing) => subscribe(subscribing as Subscribing),
  /** Resolves when all answers and events have arrived. */
  send: (sending) => send(sending as Sending),
});

async function subscribe({ port, subscribers, query }: Subscribing): Promise<void> {
  for (let begun = 0; begun < subscribers.length; begun += connecting) {
    const some = subscribers.slice(begun, begun + connecting);
    await Promise.all(some.map(({ init, variables }) => open(port, init, { query, variables })));
  }
}

/** Resolves with the first event. */
function open(port: number, init: object, payload: object): Promise<void> {
  const socket = new WebSocket(`ws://127.0.0.1:${port}/graphql`, 'graphql-transport-ws', { perMessageDeflate: false });
  socket.on('error', (error) => fail(String(error)));
  socket.on('close', (code) => fail(`a subscriber was closed: ${code}`));
  socket.on('open', () => socket.send(JSON.stringify({ type: 'connection_init', payload: init })));
  return new Promise((resolve) => {
    let isFirst = true;
    socket.on('message', (data) => {
      const text = String(data);
      if (text.includes('"connection_ack"')) socket.send(JSON.stringify({ id: '1', type: 'subscribe', payload }));
      else if (text.includes('"errors"') || text.includes('"error"')) fail(text);
      else if (!text.includes('"next"')) return;
      else if (isFirst) {
        isFirst = false;
        resolve();
      } else {
        arrived += 1;
        received();
      }
    });
  });
}

async function send({ port, headers, query, variables, events, writers = 16 }: Sending): Promise<void> {
  const requests = variables.map((each) =>
    requestBytes('/graphql', JSON.stringify({ query, variables: each }), headers),
  );
  arrived = 0;
  const areWatched = new Promise<void>((resolve) => {
    received = () => {
      if (arrived === events * variables.length) resolve();
    };
  });
  const connections = Array.from({ length: writers }, () => new HttpConnection(port, fail));
  await Promise.all(
    connections.map(async (connection) => {
      for (let request = requests.pop(); request !== undefined; request = requests.pop()) {
        const bytes = request;
        await new Promise((resolve) => connection.send(bytes, resolve));
      }
    }),
  );
  if (events > 0) await areWatched;
  for (const connection of connections) connection.close();
}
