/** Two replicas with the cards' definitions, and people who use them through networks that fail. */
import { join } from 'node:path';
import { WebSocket } from 'ws';
import { z } from 'zod';
import { Connection } from '../../../../clients/connection/connection.ts';
import { adminSecret, bearer, tokenOf } from '../../../server/identity/tokens.ts';
import { outliveKeys } from '../../../servers/expired-keys.ts';
import type { EmbeddedServer } from '../../../servers/tideline.ts';
import { root } from '../../../tidy/source-files.ts';
import type { WorldServer } from '../../../world/server.ts';
import { World } from '../../../world/world.ts';
import { Device } from '../device.ts';
import { closedSite, type Member } from '../members.ts';

export const cardsSite = { ...closedSite, COLLECTIONS: join(root, 'test/clients/adapters/schedules/collections.ts') };

const variant = z.object({ value: z.unknown() });
const node = z.object({
  value: z.looseObject({ _id: z.string() }),
  conflicts: z.array(z.object({ path: z.string(), shown: variant, retained: z.array(variant) })),
});
const found = z.object({ documents: z.object({ nodes: z.array(node) }) });

/** A card as the server has it. */
export type Stored = z.infer<typeof node>;

export interface Board {
  readonly id: string;
  readonly members: readonly [Member, Member];
}

let boards = 0;

/** A board of Ann and Bob. Its card `all` is for counting and for labels. */
export async function addBoard(server: Pick<EmbeddedServer, 'url'>, cards: readonly object[] = []): Promise<Board> {
  boards += 1;
  const id = `board${boards}`;
  const memberOf = async (name: string) => ({
    name,
    token: await tokenOf({ sub: name }),
    expired: await tokenOf({ sub: name, exp: 1 }),
  });
  const members = [await memberOf(`ann${boards}`), await memberOf(`bob${boards}`)] as const;
  const upsert = (collection: string, id: string, value: object) => ({ method: 'upsert', collection, id, value });
  const commands = [
    upsert('boards', id, {}),
    ...members.map(({ name }) => upsert('memberships', name, { board: id, user: name })),
    upsert('cards', `${id} all`, { board: id }),
    ...cards.map((card, index) => upsert('cards', `${id} ${index}`, { board: id, ...card })),
  ];
  const response = await fetch(`${server.url}/api/v1/store/write`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...bearer(adminSecret) },
    body: JSON.stringify({ commands }),
  });
  if (!response.ok) throw new Error(await response.text());
  return { id, members };
}

/** @param token of the reader; the admin also sees what a removal has left of a card */
export async function cardsAt(server: EmbeddedServer, { id }: Board, token = adminSecret): Promise<readonly Stored[]> {
  const query = `query ($ids: [JSON!]) { documents(collection: "cards", where: { path: "_id", in: $ids }) {
    nodes { value conflicts { path shown { value } retained { value } } }
  } }`;
  const ids = ['0', '1', '2', '3', 'all'].map((name) => `${id} ${name}`);
  const { data, errors } = await server.ask(query, { ids }, bearer(token));
  if (errors.length > 0) throw new Error(JSON.stringify(errors));
  return found.parse(data).documents.nodes;
}

/** @returns a connection, and a function that ends it as a closed tab does */
export function connect(url: () => string, token: () => string | undefined): readonly [Connection, () => void] {
  let isOpen = true;
  const accessToken = () => (isOpen ? token() : new Promise<never>(() => {}));
  const connection = new Connection({ url, accessToken, webSocketImpl: WebSocket });
  const end = () => {
    isOpen = false;
    void connection.dispose();
  };
  return [connection, end];
}

type Pair<Item> = readonly [Item, Item];

export interface Site {
  readonly replicas: Pair<WorldServer>;
  readonly devices: Pair<Device>;
}

export async function openSite(): Promise<Site> {
  const site = await World.present.openSite({ settings: cardsSite, replicas: 2 });
  const replicas = [site.at(0), site.at(1)] as const;
  return { replicas, devices: [Device.open(...replicas), Device.open(...replicas)] };
}

/** Sets all clocks ahead, until the replicas have forgotten their idempotency keys. */
export function outliveKeysAt({ replicas }: Site): Promise<void> {
  return outliveKeys(replicas[0].url, bearer(adminSecret), (milliseconds) => {
    for (const { clock } of [...replicas, World.present.browser]) clock.jump(milliseconds);
  });
}
