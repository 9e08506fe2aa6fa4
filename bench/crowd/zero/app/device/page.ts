/** The page of the bench `device` with Zero's client. */
import {
  defineMutatorsWithType,
  defineMutatorWithType,
  defineQueriesWithType,
  defineQuery,
  type MutatorResult,
  Zero,
} from '@rocicorp/zero';
import { type Edit, listLength } from '../../../../device/lists.ts';
import { offer } from '../../../../device/page.ts';
import { schema, zql } from './schema.ts';

const queries = defineQueriesWithType<typeof schema>()({
  issues: defineQuery(({ args }: { args: string }) => zql.issues.where('workspace', args)),
});
const mutators = defineMutatorsWithType<typeof schema>()({
  update: defineMutatorWithType<typeof schema>()<Edit & { _id: string }>(({ tx, args }) =>
    tx.mutate.issues.update(args),
  ),
});

async function succeeded(outcome: MutatorResult['client'] | undefined): Promise<void> {
  const result = await outcome;
  if (result?.type === 'error') throw new Error(result.error.message);
}

offer(({ url, user, token, workspace }) => {
  const zero = new Zero({
    ...{ schema, mutators, auth: token, userID: user, cacheURL: url, logLevel: 'error' },
    // After this time without a connection, Zero refuses writes.
    disconnectTimeoutMs: 3_600_000,
    // A late pong during a long load must not make it begin again.
    pingTimeoutMs: 600_000,
  });
  const { complete } = zero.preload(queries.issues(workspace));
  const any = zero.materialize(zql.issues.one());
  const hasRows = new Promise((resolve) => any.addListener((issue) => issue && resolve(issue))).then(() =>
    any.destroy(),
  );
  let last: MutatorResult | undefined;
  return {
    loaded: () => complete,
    count: async () => (await zero.run(zql.issues)).length,
    async watch({ equal, order }, show) {
      // A list that opens earlier would take all stored rows as changes.
      await hasRows;
      const matching = equal.reduce((query, [field, value]) => query.where(field, value), zql.issues);
      zero.materialize(matching.orderBy(order, 'asc').limit(listLength)).addListener(show);
    },
    update(_id, edit) {
      last = zero.mutate(mutators.update({ _id, ...edit }));
      return succeeded(last.client);
    },
    confirmed: () => succeeded(last?.server),
  };
});
