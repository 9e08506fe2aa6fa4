/** Random commands for a world of sites, and the checks after each. */
import * as fc from 'fast-check';
import { expect } from 'vitest';
import { encodeChunk } from '../../../replica/codec/chunk-codec.ts';
import { showsSame } from '../../../replica/crdt/document.ts';
import type { DocumentState } from '../../../replica/crdt/document-node.ts';
import type { Request } from './arbitraries.ts';
import { factsOfHistory, factsOfState } from './facts.ts';
import type { Made } from './model.ts';
import { ids, type Replica, type View, type World, type Write } from './sites.ts';

/**
 * The world is model and real system in one: it also records what each replica has seen, and the reference
 * follows from that.
 */
type Step = fc.Command<World, World>;

/** @param can whether the step has an effect now @param act returns the replica whose view changed, if one did */
function step(name: string, can: (world: World) => boolean, act: (world: World) => Replica | undefined): Step {
  return {
    check: can,
    run(_, world) {
      const replica = act(world);
      if (replica) expectHeld(replica);
    },
    toString: () => name,
  };
}

const replicas = fc.nat({ max: 4 });
const sites = fc.nat({ max: 2 });

/** Few, so that many writes have the same. */
const keys = fc.option(fc.nat({ max: 2 }), { nil: undefined, freq: 2 });

const writes = (request: fc.Arbitrary<Request>, hasKeys: boolean): fc.Arbitrary<Step> =>
  fc
    .record({
      key: hasKeys ? keys : fc.constant(undefined),
      at: replicas,
      time: fc.integer({ min: 1, max: 5 }),
      written: fc.array(fc.record({ id: fc.constantFrom(...ids), request }), { minLength: 1, maxLength: 3 }),
    })
    .map(({ key, at, time, written }) =>
      step(
        `write(${at}, ${time}, ${spell(written)}, ${key})`,
        () => true,
        (world) => {
          const replica = world.replicaOf(at);
          replica.write(written, time, key);
          return replica;
        },
      ),
    );

const clients = fc.constantFrom(0, 1, 2);

const reads = fc.tuple(clients, replicas).map(([client, at]) =>
  step(
    `read(${client}, ${at})`,
    () => true,
    (world) => {
      world.clients[client].copy = world.replicaOf(at).view();
      return undefined;
    },
  ),
);

/** Writes as of now come last, as those of values that the server sets do. */
const earlierWrites = (request: fc.Arbitrary<Request>): fc.Arbitrary<Step> => {
  const write = (isAsOfNow: boolean) =>
    fc.record({ id: fc.constantFrom(...ids), request, isAsOfNow: fc.constant(isAsOfNow) });
  const lists = fc.tuple(
    fc.array(write(false), { minLength: 1, maxLength: 3 }),
    fc.array(write(true), { maxLength: 1 }),
  );
  return fc.tuple(clients, replicas, fc.integer({ min: 1, max: 5 }), lists).map(([client, at, time, written]) =>
    step(
      `writeEarlier(${client}, ${at}, ${time}, ${spell(written.flat())})`,
      () => true,
      (world) => {
        const replica = world.replicaOf(at);
        const made = world.clients[client].write(replica.view().history, time);
        const drafts = replica.write(written.flat(), 5, undefined, made);
        const { states } = replica.view();
        for (const [id, draft] of drafts) expect(showsSame(draft.state, states.get(id))).toBe(true);
        return replica;
      },
    ),
  );
};

const spell = (written: readonly Write[]): string =>
  JSON.stringify(written, (_, value: unknown) => (typeof value === 'bigint' ? `${value}n` : value));

const appends = replicas.map((at) =>
  step(
    `append(${at})`,
    (world) => world.replicaOf(at).unsent !== undefined,
    (world) => {
      world.replicaOf(at).append();
      return undefined;
    },
  ),
);

const isBehind = ({ position, site }: Replica): boolean => position < site.entries.length;

const applies = replicas.map((at) =>
  step(
    `apply(${at})`,
    (world) => isBehind(world.replicaOf(at)),
    (world) => sameBefore(world.replicaOf(at), (replica) => replica.apply()),
  ),
);

const syncs = replicas.map((at) =>
  step(
    `sync(${at})`,
    (world) => isBehind(world.replicaOf(at)) || world.replicaOf(at).pending.length > 0,
    (world) => sameBefore(world.replicaOf(at), (replica) => replica.sync()),
  ),
);

const restarts = replicas.map((at) =>
  step(
    `restart(${at})`,
    () => true,
    (world) => sameBefore(world.replicaOf(at), (replica) => replica.restart()),
  ),
);

const saves = fc.tuple(replicas, fc.nat({ max: 1 })).map(([at, chunk]) =>
  step(
    `save(${at}, ${chunk})`,
    () => true,
    (world) => {
      world.replicaOf(at).save(chunk);
      return undefined;
    },
  ),
);

/** Lets every replica get every transaction, and checks that all equal the reference. */
const quiescences = fc.constant(
  step(
    'settle()',
    () => true,
    (world) => {
      settle(world);
      return undefined;
    },
  ),
);

const heals = replicas.map((at) =>
  step(
    `heal(${at})`,
    () => true,
    (world) => {
      const healer = world.replicaOf(at);
      world.heal(healer);
      for (const replica of healer.site.replicas) expectHeld(replica);
      return healer;
    },
  ),
);

const bridges = fc.tuple(sites, sites, fc.nat({ max: 9 })).map(([from, to, choice]) =>
  step(
    `bridge(${from}, ${to}, ${choice})`,
    (world) => world.bridgeable(world.siteOf(from), world.siteOf(to)).length > 0,
    (world) => {
      world.bridge(world.siteOf(from), world.siteOf(to), choice);
      return undefined;
    },
  ),
);

const often = <T>(weight: number, arbitrary: fc.Arbitrary<T>) => ({ weight, arbitrary });

/** Repeats an element to make it more likely: fast-check picks all elements of a list equally often. */
const times = <T>(count: number, arbitrary: T): T[] => Array.from({ length: count }, () => arbitrary);

export interface Happenings {
  readonly request: fc.Arbitrary<Request>;
  readonly hasBridges: boolean;
  readonly rollsBack: boolean;
  /** Whether some transactions have an idempotency key. */
  readonly hasKeys: boolean;
  /** Whether some transactions were made earlier. The model does not know what they do over void ones. */
  readonly hasClients?: boolean;
}

export const histories = ({ request, hasBridges, rollsBack, hasKeys, hasClients }: Happenings) =>
  fc.commands(
    [
      ...times(hasClients ? 4 : 12, writes(request, hasKeys)),
      ...(hasClients ? [...times(8, earlierWrites(request)), ...times(4, reads)] : []),
      fc.oneof(often(1, restarts), often(3, saves)),
      fc.oneof(often(6, restarts), often(1, quiescences)),
      ...times(3, appends),
      ...times(3, applies),
      ...times(4, syncs),
      ...(hasBridges ? times(8, bridges) : []),
      ...(rollsBack ? [heals] : []),
    ],
    { maxCommands: 60, size: 'max' },
  );

/**
 * Acts, and checks that the view stays the same: a pending transaction that comes back through the log changes nothing.
 */
function sameBefore(replica: Replica, act: (replica: Replica) => void): Replica {
  const before = replica.view();
  act(replica);
  const after = replica.view();
  if (hasSame(before.history, after.history) && hasSame(before.counted, after.counted)) {
    for (const id of ids) expect(showsSame(before.states.get(id), after.states.get(id))).toBe(true);
  }
  return replica;
}

/** Checks that a replica shows what the model shows, and has the same state as every other replica at its position. */
function expectHeld(replica: Replica): void {
  expectView(replica.view());
  const { site, position, prefix } = replica;
  const records = [...prefix].sort(([a], [b]) => (a < b ? -1 : 1));
  const held = Buffer.from(encodeChunk(records.map(([id, state]) => ({ collection: '', id, state })))).toString('hex');
  const others = site.heldAt.get(position) ?? held;
  if (held !== others) expect(held).toBe(others);
  site.heldAt.set(position, held);
}

function expectView({ states, counted }: View): void {
  for (const id of ids) expectFacts(states.get(id), counted, id);
}

/** Compares the facts as one text first, because that is much faster. */
function expectFacts(state: DocumentState | undefined, history: ReadonlySet<Made>, id: string): void {
  const [facts, expected] = [factsOfState(state), factsOfHistory(history, id)];
  if (facts.join() !== expected.join()) expect(facts).toEqual(expected);
}

export function settle(world: World): void {
  world.settle();
  const [first] = world.replicas;
  const everything = new Set(first?.applied.keys());
  for (const replica of world.replicas) {
    expect(replica.pending).toEqual([]);
    expect(replica.position).toBe(replica.site.entries.length);
    expect(hasSame(new Set(replica.applied.keys()), everything)).toBe(true);
    for (const id of ids) expect(showsSame(first?.prefix.get(id), replica.prefix.get(id))).toBe(true);
    expectHeld(replica);
  }
}

const hasSame = (a: ReadonlySet<Made>, b: ReadonlySet<Made>): boolean =>
  a.size === b.size && [...a].every((made) => b.has(made));
