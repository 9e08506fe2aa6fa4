/** The members of one room: each has a socket, on which it reads the room and moves at a fixed rate. */
import { WebSocket } from 'ws';
import { answerQuestions } from '../site/child.ts';

export interface Joining {
  readonly members: readonly { readonly port: number; readonly token: string }[];
  readonly selection: string;
}

export interface Moving {
  readonly perSecond: number;
  readonly seconds: number;
}

export interface Moved {
  readonly answers: number;
  readonly events: number;
  readonly bytes: number;
  /** From each move of the last member until the first member sees it, or a later one, in milliseconds. */
  readonly delays: readonly number[];
}

const room = 'collection: "issues", id: "i0"';
const move = `mutation ($value: JSON) { setPresence(${room}, value: $value) }`;
const eventHead = '{"id":"room"';

const fail = (problem: string): never => {
  console.error(problem);
  process.exit(1);
};

let sockets: readonly WebSocket[] = [];
let moved = { answers: 0, events: 0, bytes: 0, delays: [0] };
let moves = 0;
/** The moves of the last member that the first has not seen yet. */
let unseen: { readonly number: number; readonly at: number }[] = [];

answerQuestions({
  async join(joining) {
    const { members, selection } = joining as Joining;
    const query = `subscription { presence(${room}) { ${selection} } }`;
    sockets = await Promise.all(members.map(({ port, token }, index) => open(port, token, query, index === 0)));
  },
  move: (moving) => moveAll(moving as Moving),
});

/** Resolves with the first event. */
function open(port: number, token: string, query: string, isTimed: boolean): Promise<WebSocket> {
  const socket = new WebSocket(`ws://127.0.0.1:${port}/graphql`, 'graphql-transport-ws', { perMessageDeflate: false });
  const send = (message: object) => socket.send(JSON.stringify(message));
  socket.on('error', (error) => fail(String(error)));
  socket.on('close', (code) => fail(`a member was closed: ${code}`));
  socket.on('open', () => send({ type: 'connection_init', payload: { authorization: `Bearer ${token}` } }));
  return new Promise((resolve) => {
    socket.on('message', (data: Buffer) => {
      const head = data.toString('latin1', 0, 100);
      if (head.includes('"error')) fail(String(data));
      else if (head.includes('"connection_ack"')) send({ id: 'room', type: 'subscribe', payload: { query } });
      else if (head.startsWith(eventHead)) {
        moved.events += 1;
        moved.bytes += data.length;
        if (isTimed) time(String(data));
        resolve(socket);
      } else if (head.includes('"next"')) moved.answers += 1;
    });
  });
}

function time(event: string): void {
  const seen = Number(/"timed":(\d+)/.exec(event)?.[1] ?? 0);
  for (const { number, at } of unseen) if (number <= seen) moved.delays.push(performance.now() - at);
  unseen = unseen.filter(({ number }) => number > seen);
}

/** The members take turns, so that their moves are spread evenly. */
function moveAll({ perSecond, seconds }: Moving): Promise<Moved> {
  moved = { answers: 0, events: 0, bytes: 0, delays: [] };
  const begun = performance.now();
  let sent = 0;
  return new Promise((resolve) => {
    const timer = setInterval(() => {
      const passed = Math.min(seconds, (performance.now() - begun) / 1_000);
      for (; sent < passed * perSecond * sockets.length; sent += 1) moveOne(sent % sockets.length);
      if (passed < seconds || moved.answers < sent) return;
      clearInterval(timer);
      resolve(moved);
    }, 1);
  });
}

function moveOne(index: number): void {
  moves += 1;
  const isTimed = index === sockets.length - 1;
  if (isTimed) unseen.push({ number: moves, at: performance.now() });
  const value = { x: moves % 1_913, y: moves % 1_069, ...(isTimed && { timed: moves }) };
  // As long as the ids of graphql-ws.
  const id = String(moves).padStart(36, '0');
  sockets[index]?.send(JSON.stringify({ id, type: 'subscribe', payload: { query: move, variables: { value } } }));
}
