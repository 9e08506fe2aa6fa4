/** The server's example operations, and the address at which they run. */
import { operation } from '../api/operation.ts';
import { access, serverUrl } from '../api/served.ts';
import type { Example } from './calls.ts';

export const examplesQuery = operation<
  { replica: { inspection: { examples: readonly Example[] } } },
  { collection: string }
>(`
query ConsoleExamples($collection: String!) {
  replica { inspection { examples(collection: $collection) { title query variables notes isForAdmin } } }
}`);

export const endpoint = { url: new URL('graphql', serverUrl).href, needsToken: access !== 'open' };
