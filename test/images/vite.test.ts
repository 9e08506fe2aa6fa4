/** The templates whose page Tideline serves itself. */
import { rename } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { openMailbox } from './mailbox.ts';
import { Stack } from './stack.ts';
import { ask, domain, failuresIn, logRequests, openBrowserFor, origin } from './visitors.ts';

/** Starts the stack, and opens its page in a browser. @returns the path of the page's first script */
async function startAndVisit(stack: Stack, textOfPage: string): Promise<string> {
  await stack.up();
  await logRequests(stack);
  expect(await stack.compose('docker compose exec server ls -A')).not.toContain('.env');

  await using browser = await openBrowserFor(stack);
  const tab = await browser.context.newPage();
  await tab.goto(origin);
  await tab.getByText(textOfPage).first().waitFor();
  await tab.evaluate('navigator.serviceWorker.ready.then(() => {})');
  expect(failuresIn(stack.log)).toEqual([]);
  return /\/assets\/[^"]+\.js/.exec(await tab.content())?.[0] ?? expect.unreachable();
}

it('the notes template serves its page over HTTPS, alone and with replicas', async () => {
  await using stack = await Stack.of('notes');
  await stack.writeSettings(domain);
  const script = await startAndVisit(stack, 'Notes');
  const { headers } = await ask(stack, script, { headers: { 'accept-encoding': 'gzip' } });
  expect(headers).toMatchObject({ 'content-encoding': 'gzip', 'content-type': expect.stringContaining('javascript') });
  expect((await ask(stack, '/metrics')).status).toBe(401);

  await rename(join(stack.folder, 'docker-compose.replicas.yml'), join(stack.folder, 'docker-compose.override.yml'));
  await stack.up();
  await stack.stop('server');
  expect((await ask(stack, '/index.html')).body).toContain(script);
});

it('the tracker serves its page over HTTPS, and mails an assignee', async () => {
  await using mailbox = await openMailbox();
  await using stack = await Stack.of('tracker');
  await stack.writeSettings(domain, '--smtp-url', mailbox.url);
  await startAndVisit(stack, 'Sign in');

  const { ADMIN_SECRET = '' } = await stack.readSettings();
  const kim = await stack.compose('docker compose exec server tideline token --sub kim');
  for (const [token, field] of [
    [ADMIN_SECRET, 'upsertUser(user: { _id: "kim", name: "Kim", email: "kim@example.com" })'],
    [kim, 'upsertWorkspace(workspace: { _id: "ferry", name: "Ferry" })'],
    [kim, 'upsertMembership(membership: { _id: "owner", workspace: "ferry", role: OWNER })'],
    [kim, 'upsertIssue(issue: { _id: "leak", workspace: "ferry", title: "Leak", status: TODO, rank: "a0" })'],
    [ADMIN_SECRET, 'updateIssue(id: "leak", set: { assignee: "owner" })'],
  ]) {
    const json = { query: `mutation { ${field} { __typename } }` };
    const { body } = await ask(stack, '/graphql', { json, headers: { authorization: `Bearer ${token}` } });
    expect(JSON.parse(body).errors).toBeUndefined();
  }
  expect(await mailbox.mailTo('kim@example.com', '#1 "Leak" is yours')).toMatchObject({ from: `noreply@${domain}` });
});
