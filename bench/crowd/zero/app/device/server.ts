/** Answers zero-cache's queries and mutations, under the rule of bench/device/collections.ts. */
import { handleMutateRequest, handleQueryRequest } from '@rocicorp/zero/server';
import { zeroPostgresJS } from '@rocicorp/zero/server/adapters/postgresjs';
import { z } from 'zod';
import { serve } from '../serve.ts';
import { schema, zql } from './schema.ts';

const dbProvider = zeroPostgresJS(schema, process.argv[3] ?? '');
const edit = z.object({ _id: z.string(), title: z.string().optional(), status: z.string().optional() });

/** As a scalar, the membership is looked up once, not for each issue. */
const issuesOf = (user: string, workspace: string) =>
  zql.issues
    .where('workspace', workspace)
    .whereExists('team', (team) => team.where('user', user).where('workspace', workspace), { scalar: true });

await serve((request, path) => {
  if (path === '/query')
    return handleQueryRequest({ ...request, schema, handler: (_, args) => issuesOf(request.userID, String(args)) });
  return handleMutateRequest({
    ...request,
    dbProvider,
    logLevel: 'error',
    handler: (transact) =>
      transact(async ({ dbTransaction: { wrappedTransaction: sql } }, _, args) => {
        const { _id, ...fields } = edit.parse(args);
        // One statement checks and writes, which saves Zero a round trip.
        const { count } = await sql`update issues set ${sql(fields)} where _id = ${_id} and exists
          (select from memberships where workspace = issues.workspace and "user" = ${request.userID})`;
        if (count === 0) throw new Error('only a member may edit an issue');
      }),
  });
});
