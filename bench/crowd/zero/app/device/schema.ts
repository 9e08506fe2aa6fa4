/** What the page of the bench `device` and its server share. */
import { createBuilder, createSchema, relationships, string, table } from '@rocicorp/zero';

const text = string();
const memberships = table('memberships').columns({ _id: text, workspace: text, user: text }).primaryKey('_id');
const issues = table('issues')
  .columns({
    ...{ _id: text, workspace: text, title: text, description: text, status: text },
    ...{ priority: text, project: text, assignee: text, label: text, rank: text, due: text },
  })
  .primaryKey('_id');

export const schema = createSchema({
  tables: [memberships, issues],
  relationships: [
    relationships(issues, ({ many }) => ({
      team: many({ sourceField: ['workspace'], destSchema: memberships, destField: ['workspace'] }),
    })),
  ],
});

export const zql = createBuilder(schema);
