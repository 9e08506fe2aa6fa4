import { useMutation } from '@apollo/client/react';
import { addTask, finishTask, removeTask, type TeamData } from '../lib/operations.ts';
import { Field, Form } from './Form.tsx';

export function Tasks({ team }: { readonly team: TeamData }) {
  // The user types the next task without a wait for the server. The header shows a later refusal.
  const [add] = useMutation(addTask, { context: { waitFor: 'device' } });
  const [finish, finished] = useMutation(finishTask, { errorPolicy: 'all' });
  const [remove, removed] = useMutation(removeTask, { errorPolicy: 'all' });
  const error = finished.error ?? removed.error;
  return (
    <section>
      <Form button="Add" look="row" submit={(field) => add({ variables: { team: team._id, title: field('title') } })}>
        <Field label="New task" name="title" maxLength={200} />
      </Form>
      {error && <p role="alert">{error.message}</p>}
      <ul aria-label="Tasks">
        {team.tasks.nodes.map(({ id, _pending, title, isDone }) => (
          <li key={id}>
            <label className="task">
              <input type="checkbox" checked={isDone} onChange={() => finish({ variables: { id, isDone: !isDone } })} />
              {title}
            </label>
            {_pending && <span className="hint">not sent</span>}
            <button type="button" aria-label={`Remove ${title}`} onClick={() => remove({ variables: { id } })}>
              ×
            </button>
          </li>
        ))}
      </ul>
    </section>
  );
}
