/**
 * The sample collections, which `npm run dev` and `npm start` serve by default; COLLECTIONS names another file.
 * The rules in `access` apply once the server knows tokens: docs/guide/access.md.
 */
import {
  anyone,
  attachment,
  boolean,
  claim,
  collection,
  counter,
  defineCollections,
  float,
  int,
  json,
  list,
  map,
  mapOf,
  role,
  signedIn,
  string,
} from 'tideline';

const collections = {
  people: collection(
    'Person',
    {
      name: string({ index: true }),
      age: int(),
      isOnline: boolean(),
      ownedCars: counter(),
      friends: mapOf(json()),
      address: map({ street: string(), city: string() }),
      photo: attachment(),
    },
    {
      // Whoever is signed in writes the document whose `_id` is the subject of the token.
      access: {
        read: signedIn,
        create: [signedIn({ _id: { eq: claim('sub') } }), role('editor')],
        update: [signedIn({ _id: { eq: claim('sub') } }), role('editor')],
        remove: [signedIn({ _id: { eq: claim('sub') } }), role('editor')],
      },
    },
  ),

  cars: collection(
    'Car',
    {
      make: string({ index: true }),
      model: string(),
      year: int({ index: true }),
      color: string(),
      doors: int(),
      mileage: float('Kilometres.'),
      isElectric: boolean(),
      features: list(string()),
      owner: string({ description: 'The `_id` of a person.', index: true }),
      photo: attachment(),
    },
    {
      access: {
        read: [signedIn({ owner: { eq: claim('sub') } }), role('editor')],
        create: [signedIn({ owner: { eq: claim('sub') } }), role('editor')],
        update: [signedIn({ owner: { eq: claim('sub') } }), role('editor')],
        remove: [signedIn({ owner: { eq: claim('sub') } }), role('editor')],
      },
    },
  ),

  countries: collection(
    'Country',
    {
      name: map({
        common: string(),
        official: string(),
        native: mapOf(map({ common: string(), official: string() }), 'By ISO 639-3 code of the language.'),
      }),
      cca2: string('ISO 3166-1 alpha-2.'),
      cca3: string({ description: 'ISO 3166-1 alpha-3.', index: true }),
      ccn3: string('ISO 3166-1 numeric.'),
      cioc: string('Of the International Olympic Committee.'),
      independent: boolean(),
      status: string('Of its ISO 3166-1 code.'),
      unMember: boolean(),
      unRegionalGroup: string(),
      region: string({ index: true }),
      subregion: string(),
      capital: list(string()),
      currencies: mapOf(map({ name: string(), symbol: string() }), 'By ISO 4217 code.'),
      languages: mapOf(string(), 'By ISO 639-3 code.'),
      borders: list(string(), 'The `cca3` of its neighbours.'),
      landlocked: boolean(),
      area: float({ description: 'Square kilometres.', index: true }),
      latlng: list(float(), 'Degrees north, degrees east.'),
      idd: map({ root: string(), suffixes: list(string()) }, 'International direct dialling.'),
      tld: list(string(), 'Top-level domains.'),
      altSpellings: list(string()),
      demonyms: mapOf(map({ f: string(), m: string() }), 'By ISO 639-3 code.'),
      translations: mapOf(map({ common: string(), official: string() }), 'By ISO 639-3 code.'),
      flag: string('As an emoji.'),
      flagImage: attachment(),
      visits: counter(),
    },
    {
      access: {
        read: anyone,
        create: role('editor'),
        update: [role('editor'), signedIn(true, { only: { increment: ['visits'] } })],
        remove: role('editor'),
      },
    },
  ),
};

declare const process: { readonly env: { readonly TIDELINE_DEV?: string } };

export default defineCollections(collections, {
  // This server is for trying things out, so it also takes documents of collections that have no definition.
  api: { generic: true },
  // History shows readers former values, so a deployment must ask for it: remove the condition. docs/guide/history.md
  history: process.env.TIDELINE_DEV ? { days: 30 } : undefined,
});
