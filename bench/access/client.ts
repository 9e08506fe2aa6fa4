/** Clients that send the same operation at a fixed rate together, however long the answers take. */
import { answerQuestions } from '../site/child.ts';
import { HttpConnection, requestBytes } from '../site/http-client.ts';

export interface Sending {
  readonly port: number;
  /** One for each client; they take turns. */
  readonly tokens: readonly string[];
  readonly query: string;
  readonly variables?: object;
  readonly perSecond: number;
  readonly connections: number;
}

const fail = (problem: string): never => {
  console.error(problem);
  process.exit(1);
};

const refused = Buffer.from('RATE_LIMITED');
let delays: number[] = [];
let refusals = 0;
let sent = 0;
let timer: NodeJS.Timeout | undefined;
let all: readonly HttpConnection[] = [];

answerQuestions({
  send: (sending) => send(sending as Sending),
  /** Stops. @returns the milliseconds that each answer took, and the numbers of refusals and of requests */
  stop: () => {
    clearInterval(timer);
    for (const connection of all) connection.close();
    const counted = { delays, refusals, sent };
    delays = [];
    refusals = 0;
    return counted;
  },
});

function send({ port, tokens, query, variables, perSecond, connections }: Sending): void {
  const body = JSON.stringify({ query, variables });
  const requests = tokens.map((token) => requestBytes('/graphql', body, [`Authorization: Bearer ${token}`]));
  all = Array.from({ length: connections }, () => new HttpConnection(port, fail, true));
  const free = [...all];
  const begun = performance.now();
  sent = 0;
  timer = setInterval(() => {
    for (const until = ((performance.now() - begun) / 1_000) * perSecond; sent < until; sent++) {
      const connection = free.shift();
      const request = requests[sent % requests.length];
      if (connection === undefined || request === undefined) return;
      const sentAt = performance.now();
      connection.send(request, (body) => {
        delays.push(performance.now() - sentAt);
        if (body.includes(refused)) refusals += 1;
        free.push(connection);
      });
    }
  }, 1);
}
