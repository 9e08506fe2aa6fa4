/** Answers zero-cache's queries, under the rule of bench/device/screens/collections.ts. */
import { handleQueryRequest } from '@rocicorp/zero/server';
import { z } from 'zod';
import { workspace } from '../../../../device/screens/app.ts';
import { serve } from '../serve.ts';
import { chatList, columnOf, issueOf, schema, type zql } from './schema.ts';

/** As a scalar, the membership is looked up once, not for each row. */
const once = { scalar: true } as const;

function queryOf(user: string, name: string, args: unknown) {
  const isMember = (team: typeof zql.memberships) => team.where('user', user).where('workspace', workspace);
  if (name === 'chats') return chatList().whereExists('team', isMember, once);
  if (name === 'issue') return issueOf(String(args)).whereExists('team', isMember, once);
  return columnOf(...z.tuple([z.string(), z.string()]).parse(args)).whereExists('team', isMember, once);
}

await serve((request) =>
  handleQueryRequest({ ...request, schema, handler: (name, args) => queryOf(request.userID, name, args) }),
);
