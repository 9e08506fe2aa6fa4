import { type ComponentProps, type ReactNode, useState } from 'react';
import { useHydrated } from '../lib/use-hydrated.ts';

export type Submit = (field: (name: string) => string) => Promise<unknown>;

interface Props {
  readonly button: string;
  readonly submit: Submit;
  readonly look?: 'row' | 'quiet';
  /** Replaces the form after a success. */
  readonly done?: string;
  readonly children?: ReactNode;
}

/** Shows what `submit` throws, and then keeps what the user has typed. */
export function Form({ button, submit, look, done, children }: Props) {
  const [state, setState] = useState<'ready' | 'busy' | 'done' | Error>('ready');
  const isHydrated = useHydrated();

  async function send(form: HTMLFormElement) {
    const values = new FormData(form);
    setState('busy');
    try {
      await submit((name) => String(values.get(name)));
      form.reset();
      setState('done');
    } catch (error) {
      setState(error instanceof Error ? error : new Error(String(error)));
    }
  }

  if (done && state === 'done') return <p role="status">{done}</p>;
  return (
    <form
      method="post"
      className={look}
      onSubmit={(event) => {
        event.preventDefault();
        void send(event.currentTarget);
      }}
    >
      {children}
      <button type="submit" disabled={!isHydrated || state === 'busy'}>
        {button}
      </button>
      {state instanceof Error && <p role="alert">{state.message}</p>}
    </form>
  );
}

export function Field({ label, ...input }: { readonly label: string } & ComponentProps<'input'>) {
  return (
    <label className="field">
      {label}
      <input required autoComplete="off" {...input} />
    </label>
  );
}
