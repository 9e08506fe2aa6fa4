import { createClient, indexedDbStorage } from '../../../clients/client/client.ts';
import { addNote, listNotes, textsIn } from './operations.ts';

const server = location.hash.slice(1);
const client = createClient({ url: `${server}/graphql`, storage: indexedDbStorage('app'), autoSync: true });

client.watch(listNotes, {}, (result) => {
  document.title = `[${textsIn(result) ?? ''}]`;
});

Object.assign(globalThis, {
  preload: () => client.preload(listNotes),
  async visit(path: string) {
    await fetch(server + path, { mode: 'no-cors', credentials: 'include' });
    await client.checkUser();
  },
  async add(text: string) {
    const { id } = await client.files.add(new Blob([text]), { filename: 'photo.txt' });
    await client.execute(addNote, { text, photo: id });
  },
});
