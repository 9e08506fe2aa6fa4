import { Client as Urql } from '@urql/core';
import { expect, it, onTestFinished, vi } from 'vitest';
import { WebSocket } from 'ws';
import { createClient } from '../../../../clients/client/client.ts';
import { tidelineExchange } from '../../../../clients/urql/urql.ts';
import { openServer } from '../../../servers/tideline.ts';
import { addMember, closedSite } from '../../adapters/members.ts';

it("sends the headers of urql's mutations, queued or not", async () => {
  await using server = await openServer(closedSite);
  const { token } = await addMember(server, 'ann');
  const proofs: unknown[] = [];
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  const client = createClient({
    url: `${server.url}/graphql`,
    accessToken: () => token,
    webSocketImpl: WebSocket,
    sync: [{ collection: 'notes' }],
    fetch(url, init) {
      proofs.push(new Headers(init?.headers).get('x-proof'));
      return fetch(url, init);
    },
  });
  const urql = new Urql({ url: '/graphql', exchanges: [tidelineExchange(client)] });
  const mutate = (field: string, proof: string) =>
    urql.mutation(`mutation { ${field} { __typename } }`, {}, { fetchOptions: { headers: { 'x-proof': proof } } });
  await client.synced();

  await mutate('remove(collection: "notes", id: "none")', 'direct');
  expect(warn.mock.calls).toEqual([[expect.not.stringContaining('x-proof')]]);
  warn.mockClear();
  await mutate('removeNote(id: "none")', 'queued');
  await client.synced();
  await client.close();

  expect(proofs.filter(Boolean)).toEqual(['direct', 'queued']);
  expect(warn.mock.calls).toEqual([]);
});
