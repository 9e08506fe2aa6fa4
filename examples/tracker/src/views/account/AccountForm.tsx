import { Alert, Button, PasswordInput, Stack, TextInput } from '@mantine/core';
import { useState } from 'react';
import { signIn, signUp } from '../../api/account.ts';
import { codeOf } from '../../api/request.ts';
import { needsText, submitted } from '../common/form.ts';
import { useAction } from '../common/useAction.ts';

interface Props {
  readonly isNew: boolean;
  /** Of a user whose session has expired. Only they may sign in, because the browser still has their data. */
  readonly email?: string;
}

export function AccountForm({ isNew, email }: Props) {
  const [error, setError] = useState<Error>();
  const { run, isRunning } = useAction(setError);

  const submit = submitted((field) => {
    const account = { email: field('email'), password: field('password') };
    setError(undefined);
    void run(() => (isNew ? signUp({ ...account, name: field('name').trim() }) : signIn(account)));
  });

  return (
    <form onSubmit={submit}>
      <Stack>
        {isNew && <TextInput name="name" label="Name" autoComplete="name" maxLength={100} {...needsText} />}
        <TextInput
          name="email"
          type="email"
          label="Email"
          autoComplete="email"
          defaultValue={email}
          readOnly={email !== undefined}
          {...needsText}
        />
        <PasswordInput
          name="password"
          label="Password"
          description={isNew && 'At least 8 characters'}
          autoComplete={isNew ? 'new-password' : 'current-password'}
          minLength={isNew ? 8 : undefined}
          data-autofocus
          {...needsText}
        />
        {error && (
          <Alert color="red">{codeOf(error) === 'NOT_UNIQUE' ? 'This email has an account.' : error.message}</Alert>
        )}
        <Button type="submit" loading={isRunning}>
          {isNew ? 'Create account' : 'Sign in'}
        </Button>
      </Stack>
    </form>
  );
}
