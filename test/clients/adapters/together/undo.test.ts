/** Undos under the editors of a Yjs text. */
import { beforeEach, expect, it, onTestFinished } from 'vitest';
import { WebSocket } from 'ws';
import * as Y from 'yjs';
import { Connection } from '../../../../clients/yjs/yjs.ts';
import { adminSecret } from '../../../server/identity/tokens.ts';
import { remove } from '../../../together/earlier/site.ts';
import { openApp } from '../../../together/undo/site.ts';
import { openWorld } from '../../../world/present.ts';
import { Editor } from './team.ts';

beforeEach(openWorld);

async function openText() {
  const { url, admin } = await openApp();
  const connection = new Connection({
    url: `${url}/graphql`,
    accessToken: () => adminSecret,
    webSocketImpl: WebSocket,
  });
  onTestFinished(() => connection.dispose());
  const load = async () => {
    const editor = new Editor(new Y.Doc(), { connection, collection: 'edits', text: 't' });
    onTestFinished(() => editor.destroy());
    await editor.whenLoaded;
    return editor;
  };
  const editor = await load();
  for (const word of ['one', ' two']) await editor.send(word);
  return { admin, editor, load };
}

it('brings back a text with its task, and an open editor goes on', async () => {
  const { admin, editor, load } = await openText();

  expect(await admin.undo(await admin.did(remove('tasks', 't')))).toEqual([3]);
  await editor.send(' three');

  await expect.poll((await load()).shown).toBe('one two three');
});

it('leaves no gap in a text on which an open editor builds', async () => {
  const { admin, editor, load } = await openText();
  const query = '{ history(collection: "edits") { nodes { transaction } } }';
  const [last, first] = (await admin.post('graphql', { query })).data.history.nodes;

  expect(await admin.undo(first.transaction)).toEqual([0, expect.stringContaining('REFERRED_TO')]);
  await admin.undo(last.transaction);
  await editor.send(' three');

  await expect.poll((await load()).shown).toBe(editor.shown());
});
