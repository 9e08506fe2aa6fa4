import { Alert, Anchor, Button, PasswordInput, Stack, Text, TextInput } from '@mantine/core';
import { useMutation } from '@tanstack/react-query';
import { useState } from 'react';
import { useRoute } from 'wouter';
import { useAccountActions } from '../../api/account.ts';
import { codeOf } from '../../api/client.ts';
import { needsText, submitted } from '../common/form.ts';
import { SampleAccounts } from './SampleAccounts.tsx';
import { Welcome } from './Welcome.tsx';

export function SignInPage() {
  const [isInvited] = useRoute('/join');
  const [isNew, setIsNew] = useState(isInvited);
  const { signUp, signIn } = useAccountActions();
  const {
    mutate: run,
    reset,
    isPending,
    error,
  } = useMutation({ mutationFn: (action: () => Promise<void>) => action() });

  const submit = submitted((field) => {
    const account = { email: field('email'), password: field('password') };
    run(() => (isNew ? signUp({ ...account, name: field('name').trim() }) : signIn(account)));
  });

  function toggle() {
    setIsNew(!isNew);
    reset();
  }

  return (
    <Welcome
      title={isNew ? 'Create your account' : 'Sign in to Tracker'}
      hint={isInvited ? 'You need an account to accept your invitation.' : 'Plan your work together, on a live board.'}
    >
      <form onSubmit={submit}>
        <Stack>
          {isNew && <TextInput name="name" label="Name" autoComplete="name" maxLength={100} {...needsText} />}
          <TextInput name="email" type="email" label="Email" autoComplete="email" {...needsText} />
          <PasswordInput
            name="password"
            label="Password"
            description={isNew && 'At least 8 characters'}
            autoComplete={isNew ? 'new-password' : 'current-password'}
            minLength={isNew ? 8 : undefined}
            {...needsText}
          />
          {error && (
            <Alert color="red">{codeOf(error) === 'NOT_UNIQUE' ? 'This email has an account.' : error.message}</Alert>
          )}
          <Button type="submit" loading={isPending}>
            {isNew ? 'Create account' : 'Sign in'}
          </Button>
        </Stack>
      </form>
      <Text size="sm" c="dimmed" ta="center">
        {isNew ? 'Have an account? ' : 'New here? '}
        <Anchor component="button" inherit onClick={toggle}>
          {isNew ? 'Sign in' : 'Sign up'}
        </Anchor>
      </Text>
      {import.meta.env.DEV && <SampleAccounts onChoose={(account) => run(() => signIn(account))} />}
    </Welcome>
  );
}
