/** An app with one note. Tests pass all through calls, as the browser's history would keep an address. */
import * as Y from 'yjs';
import { createClient, indexedDbStorage } from '../../../clients/client/client.ts';
import { encryptedStorage } from '../../../clients/encryption/encryption.ts';
import { clearStored, TidelineProvider } from '../../../clients/yjs/yjs.ts';
import { key } from './keys.ts';

interface Visit {
  readonly url: string;
  /** Without it, `accessToken` fails, as it may offline. */
  readonly token: string | undefined;
  readonly id: string;
  readonly isEncrypted: boolean;
}

function open({ url, token, id, isEncrypted }: Visit) {
  const plain = indexedDbStorage('app');
  const client = createClient({
    url,
    accessToken: () => token ?? Promise.reject(new Error('offline')),
    storage: isEncrypted ? encryptedStorage(plain, async () => key) : plain,
    sync: [{ collection: 'notes' }],
    autoSync: true,
  });
  const doc = new Y.Doc();
  const text = doc.getText();
  const provider = new TidelineProvider(doc, {
    connection: client.connection,
    collection: 'textUpdates',
    text: id,
    offline: 'texts',
  });
  return {
    client,
    provider,
    clearStored,
    type: (typed: string) => text.insert(text.length, typed),
    async edit(remark: string, content: string, filename: string) {
      const file = await client.files.add(new Blob([content]), { filename });
      const mutation = 'mutation ($id: ID!, $set: NoteInput!) { updateNote(id: $id, set: $set) { __typename } }';
      await client.execute(mutation, { id, set: { remark, file: file.id } });
      return file.id;
    },
    async shown() {
      type Data = { note: { title: string; remark: string; file: { id: string } } };
      const { data } = await client.execute<Data>(`{ note(id: "${id}") { title remark file { id } } }`);
      const file = data && (await client.files.get(data.note.file.id));
      return { title: data?.note.title, remark: data?.note.remark, content: await file?.text(), text: text.toString() };
    },
  };
}

export type Open = typeof open;
Object.assign(globalThis, { openApp: open });
