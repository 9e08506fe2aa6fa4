/** After an ended session, the browser has no copy of the user's Yjs texts. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import * as Y from 'yjs';
import type { ClientOptions } from '../../../../clients/client/api/types.ts';
import { createClient } from '../../../../clients/client/client.ts';
import { encryptedStorage } from '../../../../clients/encryption/encryption.ts';
import { memoryStorage } from '../../../../clients/storage/memory-storage.ts';
import { TextWrites } from '../../../../clients/yjs/text-writes.ts';
import { sendStoredTexts, TidelineProvider } from '../../../../clients/yjs/yjs.ts';
import type { EmbeddedServer } from '../../../servers/tideline.ts';
import { pass, settled } from '../../../world/present.ts';
import { asAdmin } from '../../adapters/members.ts';
import { Team, teamSite } from '../../adapters/together/team.ts';
import { closeWorld, openWorld } from '../../adapters/world.ts';
import { key } from '../../encryption/keys.ts';

let server: EmbeddedServer;
beforeAll(async () => {
  server = await (await openWorld()).openServer(teamSite);
});
afterAll(closeWorld);

it.each<[string, () => ClientOptions['storage']]>([
  ['plain', memoryStorage],
  ['encrypted', () => encryptedStorage(memoryStorage(), key)],
])('deletes the %s copy of a closed text', async (_, storageOf) => {
  await using team = await Team.open(server);
  const ann = await team.add('ann');
  const options = { url: ann.device.url, accessToken: () => ann.token, sync: [{ collection: 'issues' }] };
  const client = createClient({ ...options, storage: storageOf() });
  const texts = { connection: client.connection, collection: 'textUpdates', offline: ann.name };
  const provider = new TidelineProvider(new Y.Doc(), { ...texts, text: team.id });
  await provider.whenLoaded;
  provider.doc.getText().insert(0, 'Dear diary');
  await settled();
  await provider.destroy();
  await sendStoredTexts(texts);
  const storedTexts = async () => await (await TextWrites.of(texts).stored)?.toSweep(`subject ${ann.name}`);
  expect(await storedTexts()).toEqual([team.id]);

  await asAdmin(server, 'mutation ($subject: ID!) { endSessions(subject: $subject) }', { subject: ann.name });
  await pass(30_000);

  expect(await storedTexts()).toEqual([]);
  await client.close();
});
