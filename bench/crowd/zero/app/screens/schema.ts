/** The tables and the queries of bench/device/screens. */
import { createBuilder, createSchema, relationships, string, table } from '@rocicorp/zero';
import { shownCounts, workspace } from '../../../../device/screens/app.ts';

const text = string();
const common = { _id: text, workspace: text };
const memberships = table('memberships')
  .columns({ ...common, user: text })
  .primaryKey('_id');
const users = table('users')
  .columns({ ...common, name: text })
  .primaryKey('_id');
const issues = table('issues')
  .columns({ ...common, project: text, status: text, rank: text, title: text, description: text, assignee: text })
  .primaryKey('_id');
const comments = table('comments')
  .columns({ ...common, issue: text, sent: text, body: text })
  .primaryKey('_id');
const chats = table('chats')
  .columns({ ...common, name: text })
  .primaryKey('_id');
const messages = table('messages')
  .columns({ ...common, chat: text, sent: text, body: text })
  .primaryKey('_id');

export const schema = createSchema({
  tables: [memberships, users, issues, comments, chats, messages],
  relationships: [
    relationships(issues, ({ one, many }) => ({
      team: many({ sourceField: ['workspace'], destSchema: memberships, destField: ['workspace'] }),
      assignedTo: one({ sourceField: ['assignee'], destSchema: users, destField: ['_id'] }),
      comments: many({ sourceField: ['_id'], destSchema: comments, destField: ['issue'] }),
    })),
    relationships(chats, ({ many }) => ({
      team: many({ sourceField: ['workspace'], destSchema: memberships, destField: ['workspace'] }),
      messages: many({ sourceField: ['_id'], destSchema: messages, destField: ['chat'] }),
    })),
  ],
});

export const zql = createBuilder(schema);

export const columnOf = (project: string, status: string) =>
  zql.issues
    .where('project', project)
    .where('status', status)
    .orderBy('rank', 'asc')
    .limit(shownCounts.cards)
    .related('assignedTo');

export const issueOf = (id: string) =>
  zql.issues
    .where('_id', id)
    .related('assignedTo')
    .related('comments', (all) => all.orderBy('sent', 'asc').limit(shownCounts.comments));

export const chatList = () =>
  zql.chats
    .where('workspace', workspace)
    .orderBy('name', 'asc')
    .limit(shownCounts.chats)
    .related('messages', (all) => all.orderBy('sent', 'desc').limit(shownCounts.messages));
