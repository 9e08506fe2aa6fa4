import { expect, it, onTestFinished } from 'vitest';
import { openServer } from '../../servers/tideline.ts';

it('refuses a subscription in an event stream without a warning of Node, which would break a log of JSON lines', async () => {
  await using server = await openServer();
  const warnings: string[] = [];
  const note = ({ name }: Error) => warnings.push(name);
  process.on('warning', note);
  onTestFinished(() => void process.off('warning', note));
  const headers = { accept: 'text/event-stream', 'content-type': 'application/json' };
  const body = JSON.stringify({ query: 'subscription { documents(collection: "") { initial } }' });

  const response = await fetch(`${server.url}/graphql`, { method: 'POST', headers, body });

  expect(await response.text()).toContain('BAD_USER_INPUT');
  expect(warnings).toEqual([]);
});
