/** Adds the sample data as its users would: through the public API, and under the access rules. */
import { createHash, randomUUID } from 'node:crypto';
import { generateKeyBetween } from 'fractional-indexing';
import { sampleAccounts } from './sample-accounts.ts';
import { type Person, sampleIssues } from './sample-issues.ts';

/** Does nothing if the first sample account exists. */
export async function addSample(url: string): Promise<void> {
  const tokens = new Map<Person, string>();

  /** Runs a mutation with one field, and returns that field's value. */
  async function write(person: Person, mutation: string, variables: object) {
    const token = tokens.get(person);
    const response = await fetch(`${url}/graphql`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', ...(token && { authorization: `Bearer ${token}` }) },
      body: JSON.stringify({ query: `mutation ${mutation}`, variables }),
    });
    const { data, errors } = await response.json();
    if (errors) throw new Error(errors[0].message, { cause: errors[0].extensions.code });
    return data.result;
  }

  async function create(person: Person, type: string, document: object): Promise<string> {
    const name = type.toLowerCase();
    const mutation = `($document: ${type}Input!) { result: upsert${type}(${name}: $document) { ${name} { _id } } }`;
    return (await write(person, mutation, { document }))[name]._id;
  }

  async function signUp(person: Person): Promise<void> {
    const mutation = `($name: String!, $email: String!, $password: String!) {
      result: signUp(name: $name, email: $email, password: $password)
    }`;
    tokens.set(person, await write(person, mutation, sampleAccounts[person]));
  }

  try {
    await signUp('alex');
  } catch (error) {
    if (error instanceof Error && error.cause === 'NOT_UNIQUE') return;
    throw error;
  }
  const workspace = await create('alex', 'Workspace', { name: 'Ferry app' });
  const inviter = await create('alex', 'Membership', { workspace, role: 'OWNER' });
  const memberships = new Map([['alex', inviter]]);

  for (const person of ['kim', 'sam'] as const) {
    await signUp(person);
    const code = randomUUID();
    const _id = createHash('sha256').update(code).digest('hex');
    await create('alex', 'Invitation', { _id, inviter, note: person, role: 'MEMBER', until: '2999-01-01T00:00:00Z' });
    const accept = '($code: String!) { result: acceptInvitation(code: $code) { _id } }';
    memberships.set(person, (await write(person, accept, { code }))._id);
  }

  let rank: string | null = null;
  for (const { assignee, comments = [], ...fields } of sampleIssues) {
    rank = generateKeyBetween(rank, null);
    const document = { ...fields, workspace, rank, assignee: assignee && memberships.get(assignee) };
    const issue = await create('alex', 'Issue', document);
    for (const [author, text] of comments) await create(author, 'Comment', { issue, text });
  }
}
