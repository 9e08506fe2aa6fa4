/** A member's page in Chromium. */
import { deepStrictEqual } from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Page } from 'playwright-core';
import type { Browser } from '../../../test/browser/browser.ts';
import { tokenOf } from '../../../test/server/identity/tokens.ts';
import { untilStored, watchStorage } from '../stored.ts';
import type { Build } from './builds.ts';
import type { Line } from './line.ts';

/** @returns Infinity if the figure takes longer */
export const within = (milliseconds: number, figure: Promise<number>): Promise<number> =>
  Promise.race([figure, sleep(milliseconds, Number.POSITIVE_INFINITY, { ref: false })]);

export class Tab implements AsyncDisposable {
  readonly page: Page;

  private constructor(page: Page) {
    this.page = page;
  }

  static async open({ context }: Browser, { pageUrl }: Build): Promise<Tab> {
    const page = await context.newPage();
    page.on('pageerror', (error) => console.error(error));
    await page.addInitScript(watchStorage);
    await page.goto(pageUrl);
    return new Tab(page);
  }

  /** Creates the client. */
  async start({ url }: Line, user: string, roles: readonly string[] = []): Promise<void> {
    const token = await tokenOf({ sub: user, roles, exp: Math.round(Date.now() / 1_000) + 3_600 });
    await this.#call('start', url, token);
  }

  /** Resolves once the device has all rows. @returns the milliseconds since `start` */
  synced(): Promise<number> {
    return this.#call('synced');
  }

  /** From `start` until `status.loading` last ended. */
  loadMilliseconds(): Promise<number> {
    return this.#call('loadMilliseconds');
  }

  /** @throws unless the device answers */
  execute<Data>(document: string, variables: object = {}): Promise<Data> {
    return this.#call('execute', document, variables);
  }

  stored(): Promise<unknown> {
    return untilStored(this.page);
  }

  async expectIssues(totalCount: number, where: object = {}): Promise<void> {
    const data = await this.execute('query ($where: IssueFilter) { issues(where: $where) { totalCount } }', { where });
    deepStrictEqual(data, { issues: { totalCount } });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.page.close();
  }

  /** The timer makes the call a task of the page, and not of the debugger. */
  #call<Result>(name: string, ...values: readonly unknown[]): Promise<Result> {
    return this.page.evaluate(
      `new Promise((go) => setTimeout(go)).then(() => app.${name}(...${JSON.stringify(values)}))`,
    );
  }
}
