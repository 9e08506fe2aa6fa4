-- Built after the rows are copied, which is the fastest way. Labels have none: under row-level security it goes unused.
alter table app.users add primary key (id);
alter table app.workspaces add primary key (id);
alter table app.memberships add primary key (id);
alter table app.issues add primary key (id);
alter table app.comments add primary key (id);
alter table app.visits add primary key (id);
create index on app.memberships (user_id, workspace_id);
create index on app.memberships (workspace_id);
create index on app.issues (workspace_id, status, rank);
create index on app.issues (workspace_id, created_at);
-- For the newest of several workspaces: PostgreSQL does not merge the ranges of the index above.
create index on app.issues (created_at);
create index on app.issues (assignee_id, created_at);
create index issues_by_words on app.issues using gin (workspace_id, private.words(title, description));
create index on app.comments (issue_id, created_at);
vacuum analyze;
