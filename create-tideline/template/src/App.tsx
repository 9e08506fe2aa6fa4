import { useMutation, useQuery } from '@tanstack/react-query';
import type { FormEvent } from 'react';
import { type Connection, liveQueryOptions, writeOptions } from 'tideline/react-query';
import { Account } from './Account.tsx';
import { addNote, finishNote, likeNote, liveNotes, type Note, subjectOf } from './notes.ts';

export function App({ connection }: { readonly connection: Connection }) {
  const viewer = useQuery({ queryKey: ['subject'], queryFn: () => subjectOf(connection), retry: false });
  // The list follows every change, whoever makes it.
  const { data, error } = useQuery(liveQueryOptions(liveNotes));
  const add = useMutation(writeOptions(addNote));
  const subject = viewer.data ?? null;
  const problem = viewer.error ?? error ?? add.error;

  function submit(event: FormEvent<HTMLFormElement>) {
    event.preventDefault();
    const form = event.currentTarget;
    const text = String(new FormData(form).get('text'));
    add.mutate({ text }, { onSuccess: () => form.reset() });
  }

  return (
    <>
      <h1>Notes</h1>
      <Account subject={subject} />
      <ul>
        {data?.notes.nodes.map((note) => (
          <Item key={note._id} note={note} />
        ))}
      </ul>
      <form onSubmit={submit}>
        <input name="text" aria-label="New note" placeholder="A new note" required />
        <button type="submit" disabled={add.isPending}>
          Add
        </button>
      </form>
      {problem && <p role="alert">{problem.message}</p>}
      <p className="hint">Open this page in a second window: what you do in one shows in the other.</p>
    </>
  );
}

function Item({ note: { _id: id, text, isDone, likes, author } }: { readonly note: Note }) {
  const finish = useMutation(writeOptions(finishNote));
  const like = useMutation(writeOptions(likeNote));
  const problem = finish.error ?? like.error;
  return (
    <li>
      <label>
        <input type="checkbox" checked={isDone} onChange={() => finish.mutate({ id, isDone: !isDone })} />
        {text}
        {author !== null && <span className="hint"> by {author}</span>}
      </label>
      {problem && <span role="alert">{problem.message}</span>}
      <button type="button" aria-label={`Like ${text}`} onClick={() => like.mutate({ id })}>
        ♥ {likes}
      </button>
    </li>
  );
}
