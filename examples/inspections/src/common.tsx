import type { ErrorLike, OperationVariables, TypedDocumentNode } from '@apollo/client';
import { useMutation } from '@apollo/client/react';
import { type ReactNode, useState } from 'react';

export const now = () => new Date().toISOString();

export const Problem = ({ error }: { error: ErrorLike | undefined }) =>
  error && (
    <p className="problem" role="alert">
      {error.message}
    </p>
  );

/** A mutation, and its error. What the server refuses after the mutation has resolved is in `Header`. */
export function useWrite<Data, Variables extends OperationVariables>(mutation: TypedDocumentNode<Data, Variables>) {
  const [mutate, { error }] = useMutation(mutation, { errorPolicy: 'all' });
  const problem = <Problem error={error} />;
  return [mutate, problem] as const;
}

/** One line of text and a button. The text stays if it could not be stored. */
export function LineForm(props: {
  label: string;
  button: ReactNode;
  submit(text: string): Promise<{ error?: unknown }>;
}) {
  const [text, setText] = useState('');
  return (
    <form
      className="row"
      onSubmit={async (event) => {
        event.preventDefault();
        setText('');
        if ((await props.submit(text.trim())).error) setText(text);
      }}
    >
      <input
        aria-label={props.label}
        placeholder={props.label}
        value={text}
        onChange={(e) => setText(e.target.value)}
      />
      <button type="submit" disabled={text.trim() === ''}>
        {props.button}
      </button>
    </form>
  );
}
