/** For test files whose helpers open their servers in `World.present`. */
import { afterAll, beforeAll, onTestFinished } from 'vitest';
import { World } from './world.ts';

/** For `beforeEach`, or the first line of a test. The world ends after the test's own cleanup. */
export async function openWorld(): Promise<void> {
  const world = await World.open();
  onTestFinished(() => world[Symbol.asyncDispose]());
}

/** Gives all tests of a file one world. Call it before the file's other hooks. */
export function shareWorld(): void {
  beforeAll(async () => void (await World.open()));
  afterAll(() => World.present[Symbol.asyncDispose]());
}

/** The default outlasts a spoke's longest pause between two attempts to link. */
export const settled: World['settled'] = (quietMilliseconds = 4_000) => World.present.settled(quietMilliseconds);
export const pass: World['pass'] = (milliseconds) => World.present.pass(milliseconds);
export const until: World['until'] = (condition, milliseconds) => World.present.until(condition, milliseconds);
