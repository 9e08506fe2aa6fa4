/**
 * Gives each call of the tool `count` a key, so that a device can run a shared resolver with the server's numbers. The
 * server and the device share this file.
 */
import { sha256Base64Url } from '../common/sha256.ts';
import { canonicalJson, plainJson } from '../replica/values/canonical-json.ts';

interface CountQuery {
  readonly where?: Readonly<Record<string, unknown>> | null | undefined;
  readonly search?: string | null | undefined;
}

export interface CountCall {
  readonly collection: string;
  readonly query: CountQuery | undefined;
  /** Counts the documents, as the tool does by itself. */
  run(): number;
}

/** 96 bits, so two counts of one device never share a key. */
const keyCharacters = 16;

/** The key is a hash, because a filter may quote a claim or a document that a device must not store. */
export function keyOfCount({ collection, query }: CountCall): string {
  const counted = plainJson([collection, query?.where, query?.search]);
  return sha256Base64Url(canonicalJson(counted)).slice(0, keyCharacters);
}

interface CountTool {
  count(collection: string, query?: CountQuery): number;
}

/** @param answer gives the number for each call of `count` */
export const withCounts = <Tools extends CountTool>(tools: Tools, answer: (call: CountCall) => number): Tools => ({
  ...tools,
  count: (collection, query) => answer({ collection, query, run: () => tools.count(collection, query) }),
});
