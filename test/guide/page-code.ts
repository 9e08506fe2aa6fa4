/** The definitions and operations of a page, for tests that run them on devices. */
import { join } from 'node:path';
import * as graphql from 'graphql';
import { createJiti } from 'jiti';
import * as tideline from '../../definitions/language.ts';
import { blockOf, blocksOf } from './pages.ts';

/** @returns the exports of the page's block of collections */
export async function definitionsOf<Exports = unknown>(page: string) {
  const jiti = createJiti(import.meta.url, {
    virtualModules: { tideline, graphql },
    fsCache: false,
    moduleCache: false,
  });
  const filename = join(import.meta.dirname, 'collections.ts');
  const exports = await jiti.evalModule(blockOf(page, 'ts', 'collections').text, { filename, async: true });
  return exports as Exports & { readonly default: tideline.CollectionSources };
}

/** @returns the operation of that name, and the answer that follows it, if any */
export function operationOf(page: string, name: string): { readonly text: string; readonly answer: object } {
  const blocks = blocksOf(page);
  const at = blocks.findIndex(({ language, text }) => language === 'graphql' && text.split(/\W/)[1] === name);
  const [operation, next] = [blocks[at], blocks[at + 1]];
  if (operation === undefined) throw new Error(`${page} has no operation ${name}`);
  return {
    text: operation.text,
    get answer() {
      if (next?.language !== 'json') throw new Error(`${page} has no answer to ${name}`);
      return JSON.parse(next.text);
    },
  };
}
