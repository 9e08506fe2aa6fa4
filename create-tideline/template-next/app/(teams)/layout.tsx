import type { ReactNode } from 'react';
import { Frame } from '../../components/Frame.tsx';
import { sealRequest } from '../../lib/server-client.ts';

export default async function Layout({ children }: { readonly children: ReactNode }) {
  return <Frame request={await sealRequest()}>{children}</Frame>;
}
