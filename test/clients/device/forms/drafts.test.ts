/** `useDraft` and `useConflicts` with the device client. */
import { describe, expect, it } from 'vitest';
import { tokenOf } from '../../../server/identity/tokens.ts';
import { bundle } from '../../../world/platform/bundles.ts';
import { asAdmin, upsert } from '../../adapters/members.ts';
import { openField, write } from '../lines/field.ts';
import type * as page from './page.ts';

const define = { 'process.env.NODE_ENV': '"development"' };
const load = await bundle<typeof page>('./test/clients/device/forms/page.ts', undefined, { define });

async function openEditor() {
  const field = await openField();
  const { world, site, tab, client } = field;
  for (const id of ['a', 'b']) await write(client, id, `old ${id}`);
  const editor = load(tab.page.globals).start(client);
  const show = (id?: string) => {
    editor.show(id);
    return world.pass(100);
  };
  const type = (text: string, milliseconds = 100) => {
    editor.draft?.set(text);
    return world.pass(milliseconds);
  };
  const finish = () => {
    editor.draft?.finish();
    return world.pass(200);
  };
  const changeElsewhere = async (fields: object) => {
    await upsert(site.at(0), 'notes', { _id: 'a', ...fields });
    await world.pass(200);
  };
  await show('a');
  return { ...field, editor, show, type, finish, changeElsewhere };
}

describe('a draft', () => {
  it('is saved once after a pause, and then follows the document', async () => {
    const { site, editor, type, changeElsewhere } = await openEditor();
    await type('n', 400);
    await type('ne', 400);
    expect(editor).toMatchObject({ saves: [], draft: { value: 'ne', isSaved: false } });
    await type('new', 1_000);

    expect(editor).toMatchObject({ saves: ['a: new'], draft: { value: 'new', isSaved: true } });
    expect(await asAdmin(site.at(0), '{ note(id: "a") { text } }')).toEqual({ note: { text: 'new' } });
    await changeElsewhere({ text: 'theirs' });
    await type(`${editor.draft?.value}!`, 1_000);
    expect(editor).toMatchObject({ draft: { value: 'theirs!' }, conflicts: [] });
  });

  it('of a list follows the document, too', async () => {
    const { world, editor, changeElsewhere } = await openEditor();
    editor.words?.set(['my', 'words']);
    await world.pass(1_000);

    await changeElsewhere({ text: 'their words' });

    expect(editor.words?.value).toEqual(['their', 'words']);
  });

  it("is saved if its mutation is queued, and only the server's values are missing", async () => {
    const { editor, type, finish } = await openEditor();
    const missing = [{ message: 'the field loud needs the server', extensions: { code: 'NOT_SYNCED' } }];
    editor.fail = () => ({ data: {}, extensions: { pending: true, missing } });

    await type('new', 1_000);
    await finish();

    expect(editor).toMatchObject({ saves: ['a: new'], draft: { isSaved: true, error: undefined } });
  });

  it('keeps a space that the save trims, until the field is left', async () => {
    const { editor, type, finish } = await openEditor();
    await type('one ', 1_000);
    expect(editor.draft?.value).toBe('one ');
    await type('one two ');
    await finish();

    expect(editor).toMatchObject({ saves: ['a: one ', 'a: one two '], draft: { value: 'one two' }, conflicts: [] });
  });

  it('is saved to its own document when another opens, and at the unmount', async () => {
    const { editor, show, type } = await openEditor();
    await type('first');
    await show('b');
    expect(editor.draft?.value).toBe('old b');
    await type('second');
    await show();

    expect(editor.saves).toEqual(['a: first', 'b: second']);
  });

  it.each(['visibilitychange', 'pagehide', 'beforeunload'])('is stored offline at %s', async (name) => {
    const { world, device, tab, openTab, type } = await openEditor();
    const mayLeave = (event: string) => tab.page.dispatchEvent(new Event(event, { cancelable: true }));
    device.goOffline();
    await type('new');
    expect(mayLeave(name)).toBe(name !== 'beforeunload');
    await world.pass(50);
    expect(mayLeave('beforeunload')).toBe(true);
    tab.kill();

    expect((await openTab().client.execute('{ note(id: "a") { text } }')).data).toEqual({ note: { text: 'new' } });
  });

  it('keeps what arrives during the typing as a conflict, also across pauses, until a later edit', async () => {
    const { device, client, editor, type, finish, changeElsewhere } = await openEditor();
    await type('m');
    await changeElsewhere({ text: 'theirs' });
    expect(editor.draft?.value).toBe('m');
    await type('mi', 2_000);
    await type('mine', 2_000);
    await finish();

    const retained = [{ value: 'theirs', writtenAt: expect.stringMatching(/Z$/) }];
    expect(editor.conflicts).toMatchObject([{ path: 'text', shown: { value: 'mine' }, retained }]);
    expect(client.conflicts.get().get('a')).toEqual(editor.conflicts);
    device.goOffline();
    await type('ours', 1_000);
    expect(editor.conflicts).toEqual([]);
  });

  it.each([
    ['a rejection', () => Promise.reject(new Error('full'))],
    ['error', () => ({ error: new Error('full') })],
    ['errors', () => ({ errors: [{ message: 'full' }] })],
  ])('outlives its component if the save fails with %s', async (_, fail) => {
    const { editor, show, type, finish } = await openEditor();
    editor.fail = fail;
    await type('new');
    await show();
    await show('a');
    expect(editor.draft).toMatchObject({ value: 'new', isSaved: false, error: { message: 'full' } });
    editor.fail = undefined;
    await finish();

    expect(editor.draft).toMatchObject({ value: 'new', isSaved: true, error: undefined });
  });

  it('is listed if the server refuses it', async () => {
    const { device, client, type, changeElsewhere } = await openEditor();
    device.goOffline();
    await type('new', 1_000);
    await changeElsewhere({ job: 'cellar' });
    device.goOnline();
    await client.synced();

    expect(client.status.get().refused).toMatchObject([{ variables: { text: 'new' } }]);
  });

  it.each(['discard', 'a change of the user'])('is not saved after %s', async (end) => {
    const { world, device, editor, type } = await openEditor();
    const token = await tokenOf({ sub: 'bob' });
    await type('secret', 490);
    if (end === 'discard') editor.draft?.discard();
    else device.token = token;
    await world.settled();

    expect(editor).toMatchObject({ saves: [], draft: { value: end === 'discard' ? 'old a' : '' } });
  });
});
