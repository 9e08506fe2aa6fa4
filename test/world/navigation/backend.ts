/** The site of a navigation schedule: what others do there, and what it would answer the user. */
import { z } from 'zod';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../../server/identity/tokens.ts';
import { upsertsOf } from '../schedules/mutations.ts';
import type { Site } from '../site.ts';
import type { World } from '../world.ts';
import { chatApp, firstDocuments, user } from './app.ts';

const cursorType = z.object({ messages: z.object({ pageInfo: z.object({ endCursor: z.string() }) }) });
const receiptsType = z.object({ receipts: z.object({ nodes: z.array(z.object({ number: z.number() })) }) });

export class Backend {
  readonly site: Site;
  /** The user's. */
  token = '';
  #isStaff = false;

  private constructor(site: Site) {
    this.site = site;
  }

  static async open(world: World): Promise<Backend> {
    const settings = { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret };
    const backend = new Backend(await world.openSite({ collections: chatApp(0), settings, replicas: 2 }));
    await backend.toggleRole();
    await backend.upsert(firstDocuments(world.randomOf('documents')));
    await world.settled();
    return backend;
  }

  async toggleRole(): Promise<void> {
    this.#isStaff = !this.#isStaff;
    const exp = Math.floor(Date.now() / 1_000) + 24 * 3_600;
    this.token = await tokenOf({ sub: user, roles: this.#isStaff ? ['staff'] : [], exp });
  }

  /** @returns false if the site refuses the write */
  upsert(documents: Record<string, readonly object[]>): Promise<boolean> {
    const { query, variables } = upsertsOf(documents);
    return this.write(query, variables);
  }

  async write(mutation: string, variables: object = {}): Promise<boolean> {
    const { errors } = await this.site.at(0).ask(mutation, variables, bearer(adminSecret));
    return errors.length === 0;
  }

  /** The data that the user would get. @throws {Error} the answer has errors */
  async read(query: string): Promise<unknown> {
    const { data, errors } = await this.site.at(0).ask(query, {}, bearer(this.token));
    if (errors.length > 0) throw new Error(`the server answers ${query} with ${JSON.stringify(errors)}`);
    return data;
  }

  /** All values that the user may read. */
  readAll(): Promise<unknown> {
    return this.read(
      '{ people { nodes { name phone } } chats { nodes { name } } messages(first: 1000) { nodes { text note } } }',
    );
  }

  async cursor(): Promise<string> {
    const data = await this.read('{ messages(orderBy: { rank: DESC }, first: 12) { pageInfo { endCursor } } }');
    return cursorType.parse(data).messages.pageInfo.endCursor;
  }

  /** The number of each of the user's writes, as often as it has counted. */
  async receipts(): Promise<readonly number[]> {
    const data = await this.read('{ receipts { nodes { number } } }');
    return receiptsType.parse(data).receipts.nodes.map(({ number }) => number);
  }
}
