-- Zero has no rules for columns, so the addresses, which only their owners may read, are left out.
create table users (_id text primary key, name text not null);
create table workspaces (_id text primary key, name text not null);
create table memberships (_id text primary key, workspace text not null, "user" text not null);
create table issues (
  _id text primary key, workspace text not null, title text not null,
  status text not null, rank text not null, assignee text not null
);
create table comments (_id text primary key, issue text not null, text text not null);

-- Zero copies the indexes into SQLite. It follows each relation both ways, and ends each order with the primary key.
create unique index on memberships (workspace, "user");
create index on memberships (workspace, _id);
create index on memberships ("user", _id);
create index on issues (workspace, status, rank, _id);
create index on issues (assignee, workspace, status, rank, _id);
create index on issues (workspace, _id);
create index on comments (issue, _id);
