/** The users of the adapters' tests, their projects, and what an app's `accessToken` returns. */
import { join } from 'node:path';
import { z } from 'zod';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../../server/identity/tokens.ts';
import type { TestServer } from '../../servers/tideline.ts';
import { root } from '../../tidy/source-files.ts';

export const closedSite = {
  COLLECTIONS: join(root, 'test/clients/adapters/collections.ts'),
  JWT_SECRET: jwtSecret,
  ADMIN_SECRET: adminSecret,
};

export interface Member {
  /** The subject, and the id of the project whose only member it is. */
  readonly name: string;
  readonly token: string;
  readonly expired: string;
}

export async function asAdmin(server: TestServer, query: string, variables: object = {}): Promise<unknown> {
  const { data, errors } = await server.ask(query, variables, bearer(adminSecret));
  if (errors.length > 0) throw new Error(JSON.stringify(errors));
  return data;
}

export const upsert = (server: TestServer, collection: string, document: object) =>
  asAdmin(server, 'mutation ($c: String!, $d: JSON!) { upsert(collection: $c, document: $d) { document { _id } } }', {
    c: collection,
    d: document,
  });

let members = 0;

export async function addMember(server: TestServer, firstName: string): Promise<Member> {
  members += 1;
  const name = `${firstName}${members}`;
  await upsert(server, 'projects', { _id: name, members: { [name]: true } });
  return { name, token: await tokenOf({ sub: name }), expired: await tokenOf({ sub: name, exp: 1 }) };
}

const found = z.object({
  documents: z.object({ nodes: z.array(z.object({ value: z.looseObject({ _id: z.string() }) })) }),
});

/** The notes of a member's project, by id. */
export async function notesOf(server: TestServer, { name }: Member) {
  const query =
    'query ($name: JSON) { documents(collection: "notes", where: { path: "project", eq: $name }) { nodes { value } } }';
  return found.parse(await asAdmin(server, query, { name })).documents.nodes.map(({ value }) => value);
}

/** Who is signed in at a browser. */
export interface Account {
  token: string | undefined;
}
