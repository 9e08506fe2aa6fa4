/** Definitions whose plugin fails each GraphQL request. */
import { collection, defineCollections, string } from '../../definitions/language.ts';

function onRequest(): never {
  throw new Error('the plugin is broken');
}

export default defineCollections({ notes: collection('Note', { text: string() }) }, { plugins: [{ onRequest }] });
