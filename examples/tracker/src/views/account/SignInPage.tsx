import { Anchor, Text } from '@mantine/core';
import { useState } from 'react';
import { useRoute } from 'wouter';
import { AccountForm } from './AccountForm.tsx';
import { SampleAccounts } from './SampleAccounts.tsx';
import { Welcome } from './Welcome.tsx';

export function SignInPage() {
  const [isInvited] = useRoute('/join');
  const [isNew, setIsNew] = useState(isInvited);
  return (
    <Welcome
      title={isNew ? 'Create your account' : 'Sign in to Tracker'}
      hint={isInvited ? 'You need an account to accept your invitation.' : 'Plan your work together, online or not.'}
    >
      <AccountForm key={String(isNew)} isNew={isNew} />
      <Text size="sm" c="dimmed" ta="center">
        {isNew ? 'Have an account? ' : 'New here? '}
        <Anchor component="button" inherit onClick={() => setIsNew(!isNew)}>
          {isNew ? 'Sign in' : 'Sign up'}
        </Anchor>
      </Text>
      {import.meta.env.MODE !== 'production' && <SampleAccounts />}
    </Welcome>
  );
}
