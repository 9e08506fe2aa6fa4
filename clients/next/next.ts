'use client';
/**
 * The entry `tideline/next`: the device client under the App Router of Next.js. Server components, client components at
 * the server, and the browser each get their own Apollo Client. Only the browser's uses the device client.
 */
import { useApolloClient } from '@apollo/client/react';
import { ApolloNextAppProvider } from '@apollo/client-integration-nextjs';
import { useRouter } from 'next/navigation.js';
import { createElement, type ReactNode, useEffect, useSyncExternalStore } from 'react';
import type { AnyCollections } from '../client/api/collection-types.ts';
import type { Client, OperationClient } from '../client/api/types.ts';
import { badInput } from '../connection/request-error.ts';
import { isSomebody, type User } from '../connection/users.ts';
import { absentClient } from './absent-client.ts';
import { browserApollo } from './browser-apollo.ts';
import type { MakeApolloOptions } from './instance.ts';
import { PresentUser } from './present-user.ts';
import { renderingApollo } from './rendering-apollo.ts';
import { ReturningPages } from './returning-pages.ts';
import type { SealedRequest } from './sealed-request.ts';

export type { SealedRequest };

type TabClient = OperationClient & Pick<Client, 'checkUser'>;

export interface TidelineProviderProps {
  /** From `sealRequest()`. A page that runs no query at the server needs none. */
  readonly request?: SealedRequest | undefined;
  /** Is called once in a tab, and never at the server. */
  readonly makeClient: () => TabClient;
  readonly apollo?: MakeApolloOptions | undefined;
  /** For the scripts that carry results, under a content security policy. */
  readonly nonce?: string | undefined;
  readonly children?: ReactNode;
}

interface Tab {
  readonly client: TabClient;
  readonly user?: PresentUser;
}

/** Apollo keeps one instance in a tab, through strict mode and fast refresh. The device client lives as long. */
const tabsByApollo = new WeakMap<object, Tab>();

function open({ request, makeClient, apollo: options }: TidelineProviderProps) {
  if (typeof makeClient !== 'function') throw badInput('makeClient: pass a function that calls createClient');
  if (typeof window === 'undefined') {
    const apollo = renderingApollo(request, options);
    tabsByApollo.set(apollo, { client: absentClient() });
    return apollo;
  }
  const client = makeClient();
  const user = new PresentUser(client);
  const apollo = browserApollo(client, user, options);
  tabsByApollo.set(apollo, { client, user });
  return apollo;
}

/** Takes the place of `ApolloNextAppProvider`. */
export function TidelineProvider(props: TidelineProviderProps): ReactNode {
  const { request, nonce, children } = props;
  const pages = createElement(ReturningPages, null, children);
  const page = createElement(OwnPage, { key: request?.user, owner: request?.user }, pages);
  return createElement(ApolloNextAppProvider, { makeClient: () => open(props), extraScriptProps: { nonce } }, page);
}

function useTab(): Tab {
  const tab = tabsByApollo.get(useApolloClient());
  if (tab === undefined) throw badInput('TidelineProvider: put it in the place of each provider of Apollo');
  return tab;
}

/** The tab's device client. At the server, it serves only the hooks of `tideline/react`. */
export function useTideline<Collections = AnyCollections>(): Client<Collections> {
  // The types of collections exist only for the compiler.
  return useTab().client as Client<Collections>;
}

const never = () => false;
const noChanges = () => never;

/** Hides a page that was rendered for another user than the current one, and has the server render it again. */
function OwnPage({ owner, children }: { readonly owner: User | undefined; readonly children?: ReactNode }): ReactNode {
  const { client, user } = useTab();
  const router = useRouter();
  const isForeign = useSyncExternalStore(user?.subscribe ?? noChanges, () => user?.isOther(owner) === true, never);
  // Offline, Next.js would answer a refresh with a reload, again and again.
  const isDue = useSyncExternalStore(
    client.status.subscribe,
    () => isForeign && client.status.get().isConnected,
    never,
  );
  useEffect(() => {
    // A server action may have changed the cookie.
    if (isForeign) void client.checkUser();
  }, [isForeign, client]);
  useEffect(() => {
    if (isDue) router.refresh();
  }, [isDue, router]);
  return isForeign && isSomebody(owner) ? null : children;
}
