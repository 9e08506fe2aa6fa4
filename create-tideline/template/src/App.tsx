import { useMutation, useQuery } from '@apollo/client/react';
import type { FormEvent } from 'react';
import { Account } from './Account.tsx';
import { addNote, allNotes, finishNote, likeNote, type Note } from './notes.ts';
import { Status } from './Status.tsx';

export function App() {
  // The list follows every change, whoever makes it.
  const { data, error } = useQuery(allNotes);
  const [add, adding] = useMutation(addNote);

  function submit(event: FormEvent<HTMLFormElement>) {
    event.preventDefault();
    const form = event.currentTarget;
    const text = String(new FormData(form).get('text'));
    add({ variables: { text }, onCompleted: () => form.reset() });
  }

  return (
    <>
      <h1>Notes</h1>
      <Account subject={data?.viewer.subject ?? null} />
      <ul>
        {data?.notes.nodes.map((note) => (
          <Item key={note._id} note={note} />
        ))}
      </ul>
      <form onSubmit={submit}>
        <input name="text" aria-label="New note" placeholder="A new note" required />
        <button type="submit" disabled={adding.loading}>
          Add
        </button>
      </form>
      <Status problem={error ?? adding.error} />
      <p className="hint">Open this page in a second window: what you do in one shows in the other.</p>
    </>
  );
}

function Item({ note: { _id: id, text, isDone, likes, author } }: { readonly note: Note }) {
  const [finish, finishing] = useMutation(finishNote);
  const [like, liking] = useMutation(likeNote);
  const problem = finishing.error ?? liking.error;
  return (
    <li>
      <label>
        <input type="checkbox" checked={isDone} onChange={() => finish({ variables: { id, isDone: !isDone } })} />
        {text}
        {author !== null && <span className="hint"> by {author}</span>}
      </label>
      {problem && <span role="alert">{problem.message}</span>}
      <button type="button" aria-label={`Like ${text}`} onClick={() => like({ variables: { id } })}>
        ♥ {likes}
      </button>
    </li>
  );
}
