/** A site with history, on which Ann and Bob share a board with one job. */
import { expect } from 'vitest';
import { createTestSite } from '../../../../testing/testing.ts';
import collections from '../files/collections.ts';

export const sync = [{ collection: 'jobs', files: true }] as const;

export async function openBoard() {
  const site = await createTestSite({ collections, history: { days: 30 } });
  const { errors } = await site.admin.execute(`mutation {
    upsertBoard(board: { _id: "b" }) { __typename }
    ann: upsertMembership(membership: { board: "b", user: "ann" }) { __typename }
    bob: upsertMembership(membership: { board: "b", user: "bob" }) { __typename }
    upsertJob(job: { _id: "j", board: "b", title: "Pump" }) { __typename }
  }`);
  expect(errors).toBeUndefined();
  return site;
}

export const setJob = (fields: string) => `mutation { updateJob(id: "j", set: { ${fields} }) { __typename } }`;
export const removeJob = 'mutation { removeJob(id: "j") { __typename } }';
