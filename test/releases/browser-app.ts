/** The app whose browser profiles are stored: what its maker, its page and its test share. */
import type { BrowserContext, Page } from 'playwright-core';
import { tokenOf } from '../server/identity/tokens.ts';

export interface Row {
  readonly _id: string;
  readonly project?: string;
  readonly title?: string;
  readonly votes?: number;
  readonly members?: Readonly<Record<string, boolean>>;
}

export interface Rows {
  insert(row: Row): Promise<void>;
  update(id: string, fields: Partial<Row>): Promise<void>;
  remove(id: string): Promise<void>;
  all(): Promise<readonly Row[]>;
}

/** `notes` are in RxDB and have texts. The other collections are in TanStack DB. */
export interface App extends Readonly<Record<'projects' | 'tasks' | 'notes', Rows>> {
  text(note: string): string;
  type(note: string, characters: string): void;
  status(): { readonly waiting: number; readonly refused: readonly string[] };
}

export const appPage = 'test/clients/adapters/released-page.ts';

export async function openApp(context: BrowserContext, origin: string, server: string, user: string): Promise<Page> {
  const token = await tokenOf({ sub: user, iat: 0, exp: 2 ** 33 });
  const page = await context.newPage();
  await page.goto(`${origin}/?${new URLSearchParams({ url: `${server}/graphql`, user, token })}`);
  await page.waitForFunction('globalThis.app');
  return page;
}
