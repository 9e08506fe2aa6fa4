/** The page of the bench `device` with the adapter for TanStack DB. */
import { createCollection, createLiveQueryCollection, eq } from '@tanstack/db';
import { type Issue, listLength } from '../../../../bench/device/lists.ts';
import { offer } from '../../../../bench/device/page.ts';
import { Connection, tidelineCollectionOptions } from '../../../../clients/tanstack-db/tanstack-db.ts';

offer(({ url, user, token }) => {
  const connection = new Connection({ url: `${url}/graphql`, accessToken: () => token });
  const issues = createCollection(
    tidelineCollectionOptions<Issue>({ connection, collection: 'issues', offline: user }),
  );
  const loaded = issues.preload();
  let last: Promise<unknown> | undefined;
  return {
    loaded: () => loaded,
    count: async () => issues.size,
    async watch({ equal, order }, show) {
      // A list that opens earlier would take all stored rows as changes.
      await loaded;
      const list = createLiveQueryCollection((builder) =>
        equal
          .reduce(
            (query, [field, value]) => query.where(({ issue }) => eq(issue[field], value)),
            builder.from({ issue: issues }),
          )
          .orderBy(({ issue }) => issue[order])
          .limit(listLength),
      );
      list.subscribeChanges(() => show(list.toArray), { includeInitialState: true });
    },
    async update(id, edit) {
      last = issues.update(id, (issue) => Object.assign(issue, edit)).isPersisted.promise;
    },
    async confirmed() {
      await last;
    },
  };
});
