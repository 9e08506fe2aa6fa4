/** Tells zero-cache what a member's query means, under the read rules of ../../collections.ts. */
import type { Query } from '@rocicorp/zero';
import { handleQueryRequest } from '@rocicorp/zero/server';
import { cardsOf, collectionName, columnName, schema, zql } from './schema.ts';
import { serve } from './serve.ts';

function queryOf(me: string, name: string, args: unknown) {
  const mine = (team: typeof zql.memberships) => team.where('user', me);
  const colleagues = <Row>(users: Query<'users', typeof schema, Row>) =>
    users.where(({ or, cmp, exists }) =>
      or(
        cmp('_id', me),
        exists('memberships', (theirs) => theirs.whereExists('team', mine)),
      ),
    );
  if (name === 'column') {
    const column = columnName.parse(args);
    // As a scalar, the membership is looked up once, not for each card. It also covers the comments.
    return cardsOf(column)
      .whereExists('team', (team) => mine(team).where('workspace', column.workspace), { scalar: true })
      .related('assigned', colleagues);
  }
  return {
    users: colleagues(zql.users),
    workspaces: zql.workspaces.whereExists('team', mine),
    memberships: zql.memberships.whereExists('team', mine),
    issues: zql.issues.whereExists('team', mine),
    comments: zql.comments.whereExists('parent', (issue) => issue.whereExists('team', mine)),
  }[collectionName.parse(args)];
}

await serve((call) =>
  handleQueryRequest({ ...call, schema, handler: (name, args) => queryOf(call.userID, name, args) }),
);
