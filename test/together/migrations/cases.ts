/** Collections that each show one way to write `migrate`. Tests store their older documents without these definitions. */
import { collection, counter, defineCollections, int, map, reference, role, setOf, signedIn, string } from 'tideline';

const access = { read: signedIn, create: signedIn, update: signedIn, remove: signedIn };
const names = { contact: string({ deprecated: 'Use first and last.' }), first: string(), last: string() };
const person = { ...names, note: string() };

function split(contact: string) {
  const [first, last] = contact.split(' ');
  if (last === undefined) throw new Error(`${contact} has no last name`);
  return { first, last };
}

export default defineCollections(
  {
    guarded: collection('Guarded1', person, {
      access,
      migrate: ({ contact, first }) => (contact !== null && first === null ? split(contact) : undefined),
    }),
    guardedByBoth: collection('Guarded2', person, {
      access,
      migrate: (one) => (one.contact && one.first === null && one.last === null ? split(one.contact) : undefined),
    }),
    unguarded: collection('Unguarded1', person, {
      access,
      migrate: ({ contact }) => (contact === null ? undefined : split(contact)),
    }),
    consuming: collection('Consuming1', person, {
      access,
      migrate: ({ contact }) => (contact === null ? undefined : { ...split(contact), contact: null }),
    }),
    parts: collection(
      'Part',
      {
        name: string(),
        code: string({ unique: true }),
        size: int({ min: 1 }),
        stock: counter(),
        tags: setOf(string()),
        place: map({ shelf: int(), room: string() }),
        cost: string({ read: role('office') }),
        replaces: reference('parts', { mustExist: true }),
      },
      {
        access,
        migrate(part) {
          if (part.name === 'endless') return { size: (part.size ?? 0) + 1 };
          if (part.name === 'secret') throw new Error(`costs ${part.cost}`);
          if (part.name !== null && part.name !== part.name.trim()) return { name: part.name.trim() };
          if (typeof part.number === 'string' && part.code === null) return { code: part.number };
          if (typeof part.formerly === 'string' && part.replaces === null) return { replaces: part.formerly };
          if (typeof part.size === 'string') return { size: Number(part.size) };
          if (typeof part.stock === 'string') return { stock: Number(part.stock) };
          if (typeof part.tags === 'string') return { tags: String(part.tags).split(',') };
          if (typeof part.place?.shelf === 'string')
            return { place: { ...part.place, shelf: Number(part.place.shelf) } };
          return undefined;
        },
      },
    ),
    plain: collection('Plain1', { size: int() }, { access }),
  },
  { api: { generic: true, nonNull: false } },
);
