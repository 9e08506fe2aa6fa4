/** Ten seconds of a member's work on a server with default settings: the budget should refuse none of it. */
import { setTimeout as sleep } from 'node:timers/promises';
import { median } from '../results.ts';
import { statuses, workspacesOfMember } from './data.ts';
import { dataOf, post } from './server.ts';
import type { Tideline } from './tideline.ts';
import { board, columnWithCounts } from './works.ts';

export interface OrdinaryUse {
  readonly loads: number;
  readonly drags: number;
  readonly refused: number;
  /** Until the first events of all columns. */
  readonly openingMilliseconds: number;
  /** The median time from a drag to its first event. */
  readonly dragMilliseconds: number;
}

const [loads, drags, milliseconds] = [10, 30, 10_000];
const drag = `mutation ($id: ID!, $status: Status!, $rank: Float!) {
  updateIssue(id: $id, set: { status: $status, rank: $rank }) { issue { _id } } }`;

/** The member watches the board of the largest workspace, loads it again and again, and drags its cards. */
export async function useBoard({ socket, url, tokens }: Tideline): Promise<OrdinaryUse> {
  const variables = { workspace: workspacesOfMember[0] };
  let refused = 0;
  const isAnswered = async (query: string, values: object) => {
    const response = await post(url, tokens.member, query, values);
    if (response.status === 429) refused += 1;
    else dataOf(await response.json());
    return response.status !== 429;
  };

  const begun = performance.now();
  const columns = statuses.map((status) =>
    socket.iterate({ query: `subscription ($workspace: ID!) { ${columnWithCounts(status)} }`, variables }),
  );
  const eventOf = async (column: number) => dataOf((await columns[column]?.next())?.value);
  const [backlog] = await Promise.all(statuses.map((_, column) => eventOf(column)));
  const openingMilliseconds = performance.now() - begun;
  const cards = Array.from(JSON.stringify(backlog).matchAll(/"id":"(\w+)","title"/g), ([, id]) => id);

  const delays: number[] = [];
  const dragCard = async (index: number) => {
    const [dragged, column] = [performance.now(), 1 + (index % (statuses.length - 1))];
    if (!(await isAnswered(drag, { id: cards[index], status: statuses[column], rank: -1 - index }))) return;
    await eventOf(column);
    delays.push(performance.now() - dragged);
  };
  await Promise.all([evenly(loads, () => isAnswered(board.tideline, variables)), evenly(drags, dragCard)]);
  for (const column of columns) await column.return?.();
  return { loads, drags, refused, openingMilliseconds, dragMilliseconds: median(delays) };
}

async function evenly(count: number, act: (index: number) => Promise<unknown>): Promise<void> {
  for (let index = 0; index < count; index += 1) await Promise.all([act(index), sleep(milliseconds / count)]);
}
