/** Notes that anybody may write, also as the updates of a text. */
import { collection, defineCollections, string } from 'tideline';

export default defineCollections({ notes: collection('Note', { text: string(), update: string() }) });
