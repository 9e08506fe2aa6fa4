/** Fields that the server and the browser both compute. The page imports this file, so it must have no secrets. */
import type { Resolvers } from 'tideline';
import type { Collections } from './server/data.ts';

export const resolvers = {
  Query: { me: (_, __, { get, principal }) => get('users', principal.subject) },
  Comment: { isMine: (comment, _, { principal }) => comment.author === principal.subject },
  Upload: { isMine: (upload, _, { principal }) => upload.author === principal.subject },
} satisfies Resolvers<Collections>;
