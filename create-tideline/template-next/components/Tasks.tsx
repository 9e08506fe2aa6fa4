import { useMutation } from '@apollo/client/react';
import { addTask, finishTask, removeTask, type TeamData } from '../lib/operations.ts';
import { Field, Form } from './Form.tsx';

/** The user goes on without a wait for the server. The header shows its refusals. */
const context = { waitFor: 'device' };

export function Tasks({ team }: { readonly team: TeamData }) {
  const [add] = useMutation(addTask, { context });
  const [finish, finished] = useMutation(finishTask, { context, errorPolicy: 'all' });
  const [remove, removed] = useMutation(removeTask, { context, errorPolicy: 'all' });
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
