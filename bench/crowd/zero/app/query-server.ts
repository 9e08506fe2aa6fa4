/** Tells zero-cache what a member's query means, under the read rules of ../../collections.ts. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import type { Query } from '@rocicorp/zero';
import { handleQueryRequest } from '@rocicorp/zero/server';
import { jwtVerify } from 'jose';
import { cardsOf, collectionName, columnName, schema, secret, zql } from './schema.ts';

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

const server = createServer(async (request, response) => {
  const token = request.headers.authorization?.replace('Bearer ', '') ?? '';
  const { sub = '' } = (await jwtVerify(token, secret)).payload;
  const answer = await handleQueryRequest({
    handler: (name, args) => queryOf(sub, name, args),
    schema,
    userID: sub,
    query: new URLSearchParams(request.url?.split('?')[1]),
    body: JSON.parse(await text(request)),
  });
  response.setHeader('content-type', 'application/json').end(JSON.stringify(answer));
});
await once(server.listen(Number(process.argv[2]), '127.0.0.1'), 'listening');
console.log('listening');
