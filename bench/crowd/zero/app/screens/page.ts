/** The page of the part `screens` with Zero's client. */
import { defineQueriesWithType, defineQuery, Zero } from '@rocicorp/zero';
import { offer, type Screen, statuses } from '../../../../device/screens/app.ts';
import { chatList, columnOf, issueOf, schema } from './schema.ts';

const queries = defineQueriesWithType<typeof schema>()({
  column: defineQuery(({ args }: { args: [string, string] }) => columnOf(...args)),
  issue: defineQuery(({ args }: { args: string }) => issueOf(args)),
  chats: defineQuery(chatList),
});

offer(({ url, user, token }) => {
  const zero = new Zero({ schema, auth: token, userID: user, cacheURL: url, logLevel: 'error' });
  const viewsOf = ({ kind, id }: Screen) => {
    if (kind === 'board') return statuses.map((status) => zero.materialize(queries.column([id, status])));
    return [kind === 'issue' ? zero.materialize(queries.issue(id)) : zero.materialize(queries.chats())];
  };
  return (screen, show) => {
    const views = viewsOf(screen);
    for (const view of views) view.addListener(() => show(views.map(({ data }) => data)));
    return () => {
      for (const view of views) view.destroy();
    };
  };
});
