/** An editor of a note's text, under StrictMode. It runs in a page of the world. */
import { createElement, StrictMode, useEffect, useLayoutEffect, useState } from 'react';
import { createRoot } from 'react-dom/client';
import type { Client, Document } from '../../../../clients/client/api/types.ts';
import { type Conflict, type Draft, useConflicts, useDraft } from '../../../../clients/react/react.ts';
import { container } from '../differential/app.ts';

interface Note {
  readonly id: string;
  readonly text: string;
}

const noteQuery: Document<{ note: Note }> = 'query ($id: ID!) { note(id: $id) { id text } }';
const setText = 'mutation ($id: ID!, $text: String) { updateNote(id: $id, set: { text: $text }) { __typename } }';

export interface Editor {
  draft?: Draft<string>;
  /** Of the same text, as a list. */
  words?: Draft<readonly string[]>;
  conflicts?: readonly Conflict[];
  /** Takes the place of the mutation. */
  fail?: (() => unknown) | undefined;
  readonly saves: string[];
  /** @param id none unmounts the field */
  show(id?: string): void;
}

export function start(client: Client): Editor {
  const root = createRoot(container());
  const editor: Editor = {
    saves: [],
    show: (id) => root.render(createElement(StrictMode, null, id && createElement(Field, { id }))),
  };
  function Field({ id }: { readonly id: string }) {
    const [note, setNote] = useState<Note>();
    useEffect(() => client.watch(noteQuery, { id }, ({ data }) => setNote(data?.note)), [id]);
    const conflicts = useConflicts(client, note?.id);
    const draft = useDraft(client, {
      collection: 'notes',
      id,
      field: 'text',
      value: note?.text ?? '',
      save(text, options) {
        editor.saves.push(`${id}: ${text}`);
        return editor.fail?.() ?? client.execute(setText, { id, text: text.trim() }, options);
      },
    });
    const words = useDraft<readonly string[]>(client, {
      collection: 'notes',
      id,
      field: 'words',
      value: note?.text.split(' ') ?? [],
      save: (list, options) => client.execute(setText, { id, text: list.join(' ') }, options),
    });
    useLayoutEffect(() => void Object.assign(editor, { draft, words, conflicts }));
    return null;
  }
  return editor;
}
