/** What the server concludes from the settings of a proxy, and from those of its host. */
import { expect, it } from 'vitest';
import { readConfiguration } from '../../../server/config/configuration.ts';
import { adminSecret } from '../identity/tokens.ts';

const read = (environment: Readonly<Record<string, string>>) => readConfiguration(environment, 'host', '/app');

it.each<Record<string, string>>([{ TRUST_PROXY: '1' }, { CLIENT_ADDRESS_HEADER: 'X-Real-IP' }])(
  'a server with %j counts as exposed, so it needs keys and hides its schema',
  (settings) => {
    expect(() => read(settings)).toThrow(/^ACCESS: other machines can reach this server/);
    expect(read({ ...settings, ADMIN_SECRET: adminSecret }).isSchemaPublic).toBe(false);
    expect(read({ ...settings, ACCESS: 'open' }).isSchemaPublic).toBe(true);
  },
);

it('a server that trusts no proxy needs no keys', () => {
  expect(read({ TRUST_PROXY: '0' }).isSchemaPublic).toBe(true);
});

it.each<[Record<string, string>, string | undefined]>([
  [{}, 'CF-Connecting-IP'],
  [{ CLIENT_ADDRESS_HEADER: 'X-Real-IP' }, 'X-Real-IP'],
  [{ RENDER_EXTERNAL_HOSTNAME: '' }, undefined],
  [{ TRUST_PROXY: '0' }, undefined],
])("on Render with %j, the header of the client's address is %s", (settings, header) => {
  const onRender = { RENDER_EXTERNAL_HOSTNAME: 'notes.onrender.com', TRUST_PROXY: '1', ACCESS: 'open' };

  expect(read({ ...onRender, ...settings }).clientAddressHeader).toBe(header);
});
