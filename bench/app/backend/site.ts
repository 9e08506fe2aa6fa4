/** Two replicas on one Redis, with a member of one workspace. */
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import type { Compiled } from '../../children.ts';
import { Side, type Work } from '../../pairs.ts';
import { Child } from '../../site/child.ts';
import { dataOf, post } from '../server.ts';
import { adminSecret, root, withoutBudget } from '../tideline.ts';

const member = 'u0';

export interface Addresses {
  readonly redis: string;
  readonly receiver: string;
}

export class Replica extends Side {
  /** @param index names the replica to the receiver */
  constructor(compiled: Compiled, folder: string, { redis, receiver }: Addresses, index: number) {
    const environment = {
      COLLECTIONS: join(import.meta.dirname, 'collections.ts'),
      REDIS_URL: redis,
      DATA_DIR: mkdtempSync(join(folder, 'data-')),
      ADMIN_SECRET: adminSecret,
      PUBLIC_URL: 'https://api.example.org',
      LOG_LEVEL: 'error',
      CRM_URL: `${receiver}/${index}`,
      CRM_SECRET: `whsec_${Buffer.from('only for measurements, 32 bytes.').toString('base64')}`,
      ...withoutBudget,
    };
    super(compiled, new Child(compiled.start('bench/built-server', [root], environment)));
  }

  /** @returns a function that sends an operation, and resolves to the `data` of its answer */
  async client(user: 'member' | 'admin'): Promise<(query: string, variables?: object) => Promise<unknown>> {
    const url = `http://127.0.0.1:${await this.server.askNumber('port')}/graphql`;
    const token = user === 'admin' ? adminSecret : `${await this.server.ask('token', member)}`;
    return async (query, variables = {}) => dataOf(await (await post(url, token, query, variables)).json());
  }
}

export const addMember = `mutation {
  upsertWorkspace(workspace: { _id: "w" }) { __typename }
  upsertMembership(membership: { workspace: "w", user: "${member}" }) { __typename } }`;

/** @param type of a collection in collections.ts */
export function inserts(type: string, requests: number, selection = '_id'): Work {
  const field = type.toLowerCase();
  return {
    name: `an insert of a ${field}`,
    query: `mutation ($key: String!) {
      insert: upsert${type}(${field}: { workspace: "w", key: $key, title: "Ebb and flood" }) { new: ${field} { ${selection} } } }`,
    // Keys in no order, as addresses and names are.
    variablesOf: (index) => ({ key: `${Math.imul(index, 0x9e3779b1) >>> 0}` }),
    user: member,
    events: 0,
    requests,
  };
}
