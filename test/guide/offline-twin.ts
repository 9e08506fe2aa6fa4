/** A second site for a page of the guide, on which devices run the page's operations while they are offline. */
import * as graphql from 'graphql';
import { createJiti } from 'jiti';
import { expect } from 'vitest';
import * as tideline from '../../definitions/language.ts';
import { createTestSite, type TestDevice, type TestSite, type TestUser } from '../../testing/testing.ts';
import { admin, visitor } from './pages.ts';

export class OfflineTwin implements AsyncDisposable {
  readonly #site: TestSite;
  readonly #collections: readonly string[];
  readonly #devices = new Map<string, TestDevice>();

  private constructor(site: TestSite, collections: readonly string[]) {
    this.#site = site;
    this.#collections = collections;
  }

  static async open(definitionsFile: string): Promise<OfflineTwin> {
    const jiti = createJiti(import.meta.url, { virtualModules: { tideline, graphql }, fsCache: false });
    const collections = await jiti.import<tideline.CollectionSources>(definitionsFile, { default: true });
    return new OfflineTwin(await createTestSite({ collections }), Object.keys(collections));
  }

  /** The device must answer by itself, and the server must accept its writes afterwards. */
  async runOffline(operation: string, sender: string): Promise<void> {
    const device = await this.#deviceOf(sender);
    await device.synced();
    await device.goOffline();
    const { errors, extensions } = await device.execute(operation);
    await device.goOnline();

    expect(errors, 'errors of the offline device').toBeUndefined();
    expect(extensions.source).toBe('device');
    expect(device.client.status.get().refused, 'writes of the offline device that the server refused').toEqual([]);
  }

  /** Keeps the twin's data equal to the page's. The page's own server checks the answer. */
  async runOnline(operation: string, sender: string): Promise<void> {
    await this.#userOf(sender).execute(operation);
  }

  #userOf(sender: string): TestUser {
    if (sender === admin) return this.#site.admin;
    return sender === visitor ? this.#site.anonymous : this.#site.user(sender);
  }

  async #deviceOf(sender: string): Promise<TestDevice> {
    const device =
      this.#devices.get(sender) ?? (await this.#userOf(sender).device({ sync: await this.#scopes(sender) }));
    this.#devices.set(sender, device);
    return device;
  }

  /** The server refuses a scope of a collection that no rule lets the sender read. */
  async #scopes(sender: string): Promise<{ collection: string }[]> {
    const scopes = [];
    for (const collection of this.#collections) {
      const probe = this.#userOf(sender).device({ sync: [{ collection }] });
      const device = await probe.catch(() => undefined);
      await device?.client.close();
      if (device !== undefined) scopes.push({ collection });
    }
    return scopes;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#site.close();
  }
}
