/** What the members and the query server share. */
import { createBuilder, createSchema, relationships, string, table } from '@rocicorp/zero';
import { z } from 'zod';
import { collections } from '../../teams.ts';

const [_id, name, workspace] = [string(), string(), string()];
const users = table('users').columns({ _id, name }).primaryKey('_id');
const workspaces = table('workspaces').columns({ _id, name }).primaryKey('_id');
const memberships = table('memberships').columns({ _id, workspace, user: string() }).primaryKey('_id');
const issues = table('issues')
  .columns({ _id, workspace, title: string(), status: string(), rank: string(), assignee: string() })
  .primaryKey('_id');
const comments = table('comments').columns({ _id, issue: string(), text: string() }).primaryKey('_id');

/** `team` leads straight to the memberships of a row's workspace, which saves Zero a join. */
export const schema = createSchema({
  tables: [users, workspaces, memberships, issues, comments],
  relationships: [
    relationships(users, ({ many }) => ({
      memberships: many({ sourceField: ['_id'], destSchema: memberships, destField: ['user'] }),
    })),
    relationships(workspaces, ({ many }) => ({
      team: many({ sourceField: ['_id'], destSchema: memberships, destField: ['workspace'] }),
    })),
    relationships(memberships, ({ many }) => ({
      team: many({ sourceField: ['workspace'], destSchema: memberships, destField: ['workspace'] }),
    })),
    relationships(issues, ({ one, many }) => ({
      team: many({ sourceField: ['workspace'], destSchema: memberships, destField: ['workspace'] }),
      assigned: one({ sourceField: ['assignee'], destSchema: users, destField: ['_id'] }),
      comments: many({ sourceField: ['_id'], destSchema: comments, destField: ['issue'] }),
    })),
    relationships(comments, ({ one }) => ({
      parent: one({ sourceField: ['issue'], destSchema: issues, destField: ['_id'] }),
    })),
  ],
});

export const zql = createBuilder(schema);
export const secret = Buffer.from('only for measurements, 32 characters');
export const collectionName = z.enum(collections);
export const columnName = z.object({ workspace: z.string(), status: z.string() });

/** Zero has no counts, so a card brings its comments. */
export const cardsOf = ({ workspace, status }: z.infer<typeof columnName>) =>
  zql.issues.where('workspace', workspace).where('status', status).orderBy('rank', 'asc').limit(50).related('comments');
