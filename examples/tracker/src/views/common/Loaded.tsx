import { Alert, Center, Loader } from '@mantine/core';
import { CircleAlert } from 'lucide-react';
import type { ReactNode } from 'react';
import type { Live } from '../../api/client.ts';

interface Props<Data> {
  readonly live: Live<Data>;
  readonly placeholder?: ReactNode;
  readonly children: (data: Data) => ReactNode;
}

const spinner = (
  <Center p="xl">
    <Loader size="sm" role="status" aria-label="Loading" />
  </Center>
);

/** Shows live data, a placeholder while it loads, and why it cannot be loaded. */
export function Loaded<Data>({ live: { data, error }, placeholder = spinner, children }: Props<Data>) {
  return (
    <>
      {error && (
        <Alert color="red" icon={<CircleAlert />} title="This could not be loaded" my="sm">
          {error.message}
        </Alert>
      )}
      {data === undefined ? !error && placeholder : children(data)}
    </>
  );
}
