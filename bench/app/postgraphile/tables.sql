-- The tracker of ../collections.ts. Like Tideline, it does not check that references exist.
create extension btree_gin;
create role member;
create role admin bypassrls;
create schema app;
create schema private;
create type app.status as enum ('BACKLOG', 'TODO', 'DOING', 'DONE');

create table app.users (id text not null, name text);
create table app.workspaces (id text not null, name text);
create table app.memberships (id text not null, workspace_id text, user_id text);
create table app.issues (
  id text not null,
  workspace_id text,
  title text,
  description text,
  status app.status,
  rank float8,
  priority int,
  labels text[],
  assignee_id text,
  created_at timestamptz
);
create table app.comments (id text not null, issue_id text, author_id text, body text, created_at timestamptz);
create table app.visits (id text not null, page text, country text, milliseconds int);

comment on table app.issues is E'@foreignKey (assignee_id) references app.users (id)|@fieldName assignee';
comment on table app.comments is
  E'@foreignKey (issue_id) references app.issues (id)|@foreignFieldName comments\n@foreignKey (author_id) references app.users (id)|@fieldName author';

grant usage on schema app, private to member, admin;
grant select, insert, update on all tables in schema app to member, admin;

create function private.my_workspaces() returns text[] language plpgsql stable security definer as $$
begin
  return array(select workspace_id from app.memberships where user_id = current_setting('jwt.claims.sub'));
end $$;

-- The subquery runs once for a statement, and an index can use its result.
alter table app.workspaces enable row level security;
create policy mine on app.workspaces using (id = any ((select private.my_workspaces())::text[]));
alter table app.memberships enable row level security;
create policy mine on app.memberships using (workspace_id = any ((select private.my_workspaces())::text[]));
alter table app.issues enable row level security;
create policy mine on app.issues using (workspace_id = any ((select private.my_workspaces())::text[]));
alter table app.comments enable row level security;
create policy mine on app.comments using (exists (select from app.issues where issues.id = issue_id));

create function app.counts_by_status(workspace text) returns table (status app.status, count int)
language sql stable as $$
  select status, count(*)::int from app.issues where workspace_id = workspace group by status
$$;

create function private.words(title text, description text) returns tsvector language sql immutable as $$
  select setweight(to_tsvector('simple', title), 'A') || to_tsvector('simple', description)
$$;

-- Under row-level security, PostgreSQL uses no text index: `@@` is not leakproof. So this checks the membership itself.
create function app.search_issues(text text, by_relevance boolean) returns setof app.issues
language plpgsql stable security definer as $$
declare
  query tsquery := to_tsquery('simple', replace(text, ' ', ' & ') || ':*');
  mine text[] := private.my_workspaces();
begin
  return query
    select * from app.issues
    where private.words(title, description) @@ query and workspace_id = any (mine)
    order by case when by_relevance then ts_rank(private.words(title, description), query) end desc, created_at desc;
end $$;
