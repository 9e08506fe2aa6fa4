/** Random rules, readers, subscriptions and writes for clubs, their boats, and the boats' trips. */
import type { Principal } from '../../../access/principal.ts';
import { checkDefinitions } from '../../../definitions/check.ts';
import {
  anyone,
  boolean,
  claim,
  collection,
  defineCollections,
  int,
  not,
  or,
  reference,
  role,
  signedIn,
  string,
} from '../../../definitions/language.ts';
import { there } from '../../servers/there.ts';
import { Random } from '../../simulation/random.ts';
import { person } from '../rights.ts';

const me = { eq: claim('sub') };
const member = { seats: { some: { sailorId: me } } };
const captain = { seats: { some: { sailorId: me, isCaptain: { eq: true } } } };
const ofClub = [
  ...[member, member, member, member, captain],
  or(member, { isOpen: { eq: true } }),
  { ...member, isOpen: { eq: true } },
  { seats: { none: { sailorId: me } } },
  { seats: { some: { sailor: { is: { _id: me } } } } },
  { seats: { some: { sailorId: me, club: { is: { isOpen: { eq: true } } } } } },
  { _id: { eq: claim('club') } },
];

/** @param random undefined for no rules */
export const clubs = (random?: Random) => checkDefinitions(clubsFile(random));

function clubsFile(random?: Random) {
  const any = <Choices extends unknown[]>(...choices: Choices): Choices[number] | undefined =>
    random && choices[random.below(choices.length)];
  const usual = any(...ofClub);
  const inClub = () => ({ club: { is: any(usual, usual, any(...ofClub)) } });
  const onBoat = () => any(inClub(), inClub(), inClub(), or(inClub(), { skipperId: me }), not(inClub()));
  const access = (...where: (object | undefined)[]) =>
    random && { access: { read: [...where.map((one) => signedIn(there(one, 'condition'))), role('judge')] } };
  const masked = (...where: object[]) =>
    string({ read: any(undefined, role('judge'), ...where.map((one) => anyone(one))) });
  return defineCollections(
    {
      clubs: collection('Club', { n: int(), isOpen: boolean(), secret: masked(captain) }, access(usual)),
      sailors: collection(
        'Sailor',
        { n: int(), secret: masked({ _id: me }, { _id: me }, { seats: { some: { club: { is: captain } } } }) },
        access({ _id: me }, { seats: { some: inClub() } }),
      ),
      seats: collection(
        'Seat',
        {
          ...{ n: int(), secret: string(), isCaptain: boolean() },
          club: reference('clubs', { reverse: 'seats' }),
          sailor: reference('sailors', { reverse: 'seats' }),
        },
        access(inClub()),
      ),
      boats: collection(
        'Boat',
        {
          n: int({ index: true }),
          secret: masked({ skipperId: me }, { club: { is: captain } }),
          club: reference('clubs', { reverse: 'boats' }),
          skipper: reference('sailors', { reverse: 'boats' }),
        },
        access(onBoat()),
      ),
      trips: collection(
        'Trip',
        {
          n: int(),
          secret: masked({ boat: { is: { skipperId: me } } }),
          boat: reference('boats', { reverse: 'trips' }),
        },
        access({ boat: { is: onBoat() } }),
      ),
    },
    {
      api: { generic: true },
      extend(builder, { reader, asAdmin }) {
        builder.objectFields('Boat', (t) => ({
          isMine: t.boolean({
            extensions: { shared: true },
            resolve: (boat, _, { principal }) => boat.skipper === principal.subject,
          }),
          ...Object.fromEntries(
            Object.entries({ seen: false, told: true }).map(([name, isAdmin]) => [
              name,
              t.string({
                nullable: true,
                extensions: { shared: true },
                resolve: (boat, _, context) =>
                  reader(isAdmin ? asAdmin(context) : context).get('sailors', boat.skipper ?? 'none')?.secret,
              }),
            ]),
          ),
        }));
      },
    },
  );
}

export const names = ['clubs', 'sailors', 'seats', 'boats', 'trips'] as const;
const sailors = ['ann', 'bob', 'cy', 'di'];

const behind = {
  clubs: [
    'boats { totalCount }',
    'seats { nodes { sailor { n } } }',
    'boats(first: 1) { nodes { secret trips { totalCount } } }',
  ],
  sailors: [
    'seats { totalCount }',
    'boats { nodes { n secret } }',
    'boats(where: { secret: { eq: "x" } }) { totalCount }',
  ],
  seats: ['sailor { n }', 'sailor { secret }', 'club { n secret }', 'sailor { document { at(path: "secret") } }'],
  boats: [
    'skipper { n } trips { totalCount }',
    'skipper { secret }',
    'trips(first: 2) { nodes { secret } }',
    'isMine',
    'seen',
    'told',
  ],
  trips: ['boat { n club { n } }', 'boat { secret skipper { n } }'],
};
const filters = {
  clubs: ['{ _id: { eq: "c0" } }'],
  sailors: ['{ seats: { some: { clubId: { eq: "c0" } } } }'],
  seats: ['{ clubId: { eq: "c0" } }'],
  boats: ['{ clubId: { eq: "c0" } }', '{ clubId: { eq: "c0" } }', '{ club: { is: { n: { lt: 2 } } } }'],
  trips: ['{ boatId: { eq: "b0" } }'],
};

export interface Asked {
  readonly subscription: string;
  /** Gives the rows that the events must lead to. */
  readonly query: string;
}

function askedBy(random: Random, isTeam: boolean): Asked {
  const name = random.pick([...names, 'boats', 'boats', 'trips'] as const);
  const isCopy = !isTeam && random.chance(0.4);
  const own = random.pick(['_id n', '_id n secret']);
  const node = isCopy || random.chance(0.2) ? own : `${own} ${random.pick(behind[name])}`;
  const where = random.pick([
    '{}',
    '{}',
    '{ n: { lt: 2 } }',
    '{ secret: { eq: "x" } }',
    ...filters[name],
    ...filters[name],
  ]);
  const window = isCopy ? '' : random.pick(['orderBy: [{ n: ASC }]', 'orderBy: [{ n: DESC }] first: 2']);
  const index = isCopy ? '' : 'index';
  const edits = `inserted { ${index} node { ${node} } } updated { ${index} node { ${node} } } removed { ${index} _id reason }`;
  const shown = isCopy || random.chance(0.7) ? edits : `nodes { ${node} }`;
  return {
    subscription: `subscription ($after: CausalToken) { rows: ${name}(where: ${where} ${window} after: $after) { initial merged token ${shown} } }`,
    query: `{ rows: ${name}(where: ${where} ${window.includes('first') ? window : 'first: 1000'}) { nodes { ${node} } } }`,
  };
}

/** Without fields, it removes the document. */
export type Write = readonly [collection: string, id: string, fields?: object];

export function mutationOf(writes: readonly Write[]): string {
  const literal = (value: object) => JSON.stringify(value).replace(/"(\w+)":/g, '$1:');
  const fields = writes.map(([name, _id, given], n) => {
    const field = given ? `upsert(document: ${literal({ _id, ...given })}` : `remove(id: "${_id}"`;
    return `w${n}: ${field} collection: "${name}") { __typename }`;
  });
  return `mutation { ${fields.join(' ')} }`;
}

const counts = { clubs: 3, sailors: 4, seats: 8, boats: 5, trips: 6 };

function writeBy(random: Random, name: (typeof names)[number], number: number, isWhole: boolean): Write {
  const id = name === 'sailors' ? there(sailors[number], 'sailor') : `${name[0]}${number}`;
  if (!isWhole && random.chance(0.15)) return [name, id];
  const [club, sailor] = [random.pick(['c0', 'c0', 'c0', 'c1', 'c2']), random.pick(sailors)];
  const own = {
    clubs: { isOpen: random.chance(0.7) },
    sailors: {},
    seats: { club, sailor, isCaptain: random.chance(0.5) },
    boats: { club, skipper: sailor },
    trips: { boat: `b${random.below(counts.boats)}` },
  }[name];
  const fields = Object.entries({ n: random.below(4), secret: random.pick(['x', 'y', 'z']), ...own });
  return [name, id, Object.fromEntries(isWhole || random.chance(0.3) ? fields : [random.pick(fields)])];
}

export type Step =
  /** A blind write has seen nothing, and so may be a second creation. */
  | { readonly kind: 'write'; readonly writes: readonly Write[]; readonly isBlind: boolean }
  | { readonly kind: 'open' | 'close' | 'read'; readonly reader: number };

/** @param isTeam whether all readers begin in one club and ask for lists, so that they share topics */
export function scenarioOf(seed: number, isTeam = false) {
  const random = new Random(seed);
  const collections = clubsFile(random);
  const asked = Array.from({ length: 3 }, () => askedBy(random, isTeam));
  // More viewers, documents and memberships than the router takes for few.
  const isLarge = random.chance(0.15);
  const guests = Array.from({ length: isLarge ? 16 : 0 }, (_, n) => `guest${n}`);
  const readers = [...sailors, 'ann', ...guests].map((sub, place) => {
    const claims = { sub, club: random.pick(['c0', 'c0', 'c1']) };
    const principal: Principal = { ...person(sub), claims, roles: random.chance(0.1) ? ['judge'] : [] };
    return { principal, isSlow: place < 5 && random.chance(0.2) };
  });
  const first = names.flatMap((name) => Array.from({ length: counts[name] }, (_, n) => writeBy(random, name, n, true)));
  for (const [n, sailor] of isTeam ? sailors.entries() : [])
    first.splice(counts.clubs + counts.sailors + n, 1, ['seats', `s${n}`, { club: 'c0', sailor, isCaptain: true, n }]);
  for (let n = 0; n < (isLarge ? 70 : 0); n += 1) {
    first.push(['trips', `many${n}`, { boat: 'b0', n: 3 }]);
    first.push(['seats', `many${n}`, { club: 'c1', sailor: `guest${n + 14}` }]);
  }
  const anyWrite = () => {
    const name = random.pick([...names, 'seats', 'boats'] as const);
    return writeBy(random, name, random.below(counts[name]), false);
  };
  const steps: Step[] = [
    { kind: 'write', writes: first, isBlind: false },
    ...readers.flatMap((_, reader): Step[] => (reader > 4 || random.chance(0.8) ? [{ kind: 'open', reader }] : [])),
    ...Array.from({ length: isTeam ? 40 : 24 }, (): Step => {
      if (random.chance(0.3)) return { kind: random.pick(['open', 'open', 'close', 'read']), reader: random.below(5) };
      const drawn = Array.from({ length: random.pick([1, 1, 2, 4]) }, anyWrite);
      const writes = [...new Map(drawn.map((write) => [write[1], write])).values()];
      return { kind: 'write', writes, isBlind: random.chance(0.1) };
    }),
  ];
  return { collections, definitions: checkDefinitions(collections), asked, readers, steps };
}
