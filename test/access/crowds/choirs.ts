/** Choirs, whose singers see their songs and the songs' notes. */
import { claim, collection, defineCollections, reference, signedIn, string } from '../../../definitions/language.ts';

const me = { eq: claim('sub') };
const ofMyChoir = { choir: { is: { voices: { some: { singerId: me } } } } };

/** The songs for which the custom field has run. */
export const executed: string[] = [];

export default defineCollections(
  {
    choirs: collection('Choir', { name: string() }),
    singers: collection(
      'Singer',
      { name: string(), phone: string({ read: signedIn({ _id: me }) }) },
      { access: { read: [signedIn({ _id: me }), signedIn({ voices: { some: ofMyChoir } })] } },
    ),
    voices: collection('Voice', {
      choir: reference('choirs', { reverse: 'voices' }),
      singer: reference('singers', { reverse: 'voices' }),
    }),
    songs: collection(
      'Song',
      { title: string(), choir: reference('choirs'), soloist: reference('singers') },
      { access: { read: signedIn(ofMyChoir) } },
    ),
    notes: collection(
      'Note',
      { text: string(), song: reference('songs', { reverse: 'notes' }) },
      { access: { read: signedIn({ song: { is: ofMyChoir } }) } },
    ),
  },
  {
    extend(builder) {
      builder.objectField('Song', 'counted', (t) =>
        t.boolean({ extensions: { shared: true }, resolve: ({ _id }) => executed.push(_id) > 0 }),
      );
    },
  },
);
