import { expect, it } from 'vitest';
import { Server } from '../../../cli/client/server.ts';
import { undoInParts } from '../../../cli/client/undo-requests.ts';
import { defineCollections } from '../../../definitions/language.ts';
import { adminSecret } from '../../server/identity/tokens.ts';
import { openSite, sources } from '../../server/sinks/site.ts';

/** Sends each request twice, as after a lost answer. */
class RepeatingServer extends Server {
  override async ask(...request: Parameters<Server['ask']>) {
    await super.ask(...request);
    return super.ask(...request);
  }
}

it('the command counts the documents of an undo whose first answer was lost', async () => {
  const site = await openSite(defineCollections(sources, { history: { days: 1 } }));
  await site.write('a', 'b');
  await site.run('mutation { removeNotes(where: {}, all: true) { ids } }');
  const [removal] = site.replica.versions.ofCollection('notes');
  const server = new RepeatingServer({ url: `${site.url}/graphql`, bearer: adminSecret });

  const { value } = await undoInParts(server, { transaction: String(removal?.transaction) }, false).next();

  expect(value).toMatchObject({ restored: 2, isWhole: true });
});
