import { useMutation, useQuery } from '@apollo/client/react';
import type { FormEvent } from 'react';
import { useDraft } from 'tideline/react';
import { Account } from './Account.tsx';
import { client } from './client.ts';
import { addNote, allNotes, describeNote, finishNote, likeNote, type Note } from './notes.ts';
import { Status } from './Status.tsx';

export function App() {
  // The list follows every change, whoever makes it.
  const { data, error } = useQuery(allNotes);
  const [add, adding] = useMutation(addNote);

  function submit(event: FormEvent<HTMLFormElement>) {
    event.preventDefault();
    const form = event.currentTarget;
    const typed = () => String(new FormData(form).get('text'));
    const text = typed();
    // On a slow line, the user may be typing the next note by then.
    add({ variables: { text }, onCompleted: () => typed() === text && form.reset() });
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

/** A note does not wait for the server, whose refusals `Status` lists. */
const inBackground = { context: { waitFor: 'device' } };

function Item({ note }: { readonly note: Note }) {
  const { _id: id, _pending, text, isMine, isDone, likes, author } = note;
  const [finish, finishing] = useMutation(finishNote, inBackground);
  const [like, liking] = useMutation(likeNote, inBackground);
  const [describe] = useMutation(describeNote);
  // Saves after a pause in the typing, and when the user leaves.
  const draft = useDraft(client, {
    collection: 'notes',
    id,
    field: 'details',
    value: note.details ?? '',
    save: (details, context) => describe({ variables: { id, details }, context }),
  });
  const problem = finishing.error ?? liking.error ?? draft.error;
  return (
    <li className={_pending ? 'pending' : undefined}>
      <label>
        <input type="checkbox" checked={isDone} onChange={() => finish({ variables: { id, isDone: !isDone } })} />
        {text}
        {author !== null && <span className="hint"> by {author}</span>}
      </label>
      {isMine ? (
        <input
          aria-label={`Details of ${text}`}
          placeholder="Details"
          value={draft.value}
          onChange={(event) => draft.set(event.target.value)}
          onBlur={draft.finish}
        />
      ) : (
        <span className="hint">{note.details}</span>
      )}
      {problem && <span role="alert">{problem.message}</span>}
      <button type="button" aria-label={`Like ${text}`} onClick={() => like({ variables: { id } })}>
        ♥ {likes}
      </button>
    </li>
  );
}
