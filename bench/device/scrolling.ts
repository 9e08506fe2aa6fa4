/** What it costs to scroll back in a chat whose latest messages are a window. */
import { WebSocket } from 'ws';
import { startProxy } from '../../test/servers/proxy.ts';
import type { Backend } from './backends.ts';

export interface Scrolling {
  /** Of the rows of all pages but the first, as JSON. */
  readonly rowBytes: number;
  /** From the server, with all headers. */
  readonly receivedBytes: number;
  readonly sentBytes: number;
}

/** The client has the types of the DOM, which the benchmarks' compiler must not see. */
const entry: string = '../../clients/client/client.ts';

interface Client {
  watch(query: string, variables: object, listener: (result: { data?: unknown; errors?: unknown }) => void): unknown;
  synced(): Promise<void>;
  close(): Promise<void>;
}

const [pages, pageLength] = [20, 30];

const query = `query ($workspace: ID!, $after: String) {
  issues(where: { workspaceId: { eq: $workspace } }, orderBy: { due: DESC }, first: ${pageLength}, after: $after) {
    nodes { _id workspaceId title description status priority project assignee label rank due }
    pageInfo { hasNextPage endCursor } } }`;

interface Page {
  readonly nodes: readonly object[];
  readonly pageInfo: { readonly endCursor: string };
}

/** The watch stays open, as that of a page on the screen does. */
const watchPage = (client: Client, variables: Record<string, unknown>) =>
  new Promise<Page>((resolve, reject) => {
    client.watch(query, variables, ({ data, errors }) => (errors ? reject(errors) : resolve(Object(data).issues)));
  });

/** Scrolls through the issues of collections.ts. @param user a member of the workspace */
export async function measureScrolling(
  backend: Pick<Backend, 'port' | 'tokenOf'>,
  workspace: string,
  user: string,
): Promise<Scrolling> {
  await using proxy = await startProxy(backend);
  const token = await backend.tokenOf(user);
  const client: Client = (await import(entry)).createClient({
    url: `http://127.0.0.1:${proxy.port}/graphql`,
    accessToken: () => token,
    webSocketImpl: WebSocket,
    sync: [
      { collection: 'issues', where: { workspaceId: { eq: workspace } }, orderBy: { due: 'DESC' }, first: pageLength },
    ],
  });
  await using _ = { [Symbol.asyncDispose]: () => client.close() };
  await client.synced();
  let page = await watchPage(client, { workspace });
  const received = () => proxy.answered.http + proxy.answered.webSocket;
  const [receivedBefore, sentBefore] = [received(), proxy.asked];
  let rowBytes = 0;
  for (let count = 0; count < pages; count += 1) {
    page = await watchPage(client, { workspace, after: page.pageInfo.endCursor });
    rowBytes += Buffer.byteLength(JSON.stringify(page.nodes));
  }
  return { rowBytes, receivedBytes: received() - receivedBefore, sentBytes: proxy.asked - sentBefore };
}
