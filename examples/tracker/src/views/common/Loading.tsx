import { Center, Loader } from '@mantine/core';
import { CircleAlert, CloudOff } from 'lucide-react';
import { useStatus } from '../../api/client.ts';
import { Empty } from './Empty.tsx';
import { useIsOffline } from './useIsOffline.ts';

/** Stands for data that the browser does not have yet, and says why if it is not on its way. */
export function Loading({ error: ofQuery }: { readonly error?: Error }) {
  const error = useStatus().error ?? ofQuery;
  if (useIsOffline()) return <Empty icon={CloudOff} title="You are offline" hint="This loads once you are back." />;
  if (error) return <Empty icon={CircleAlert} title="This could not be loaded" hint={error.message} />;
  return (
    <Center p="xl">
      <Loader size="sm" role="status" aria-label="Loading" />
    </Center>
  );
}
