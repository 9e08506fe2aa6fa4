/** Draws a schedule of the hotel: bursts of rival mutations, between faults that each end by themselves. */
import { Random } from '../../simulation/random.ts';
import { rooms } from './model.ts';
import { type Call, checked, generated, slow } from './mutations.ts';

export const replicaCount = 3;
/** Each has a device, which uses the replica and writes the note of the room with the same index. */
export const users = ['ann', 'bob'];

export interface Sending {
  readonly kind: 'send';
  readonly replica: number;
  readonly user: string;
  readonly calls: readonly Call[];
  /** What a backdated request claims to have seen: nothing, or the version of so many answers ago. */
  readonly basis: 'now' | 'nothing' | number;
  /** With an idempotency key, the request also goes to the next replica: at once, or because its answer is lost. */
  readonly repetition: 'none' | 'twin' | 'retry';
}

export interface Outage {
  readonly kind: 'kill' | 'stop' | 'wipe' | 'cut' | 'silence' | 'freeze' | 'slow' | 'lossy' | 'deaf';
  readonly replica: number;
  readonly milliseconds: number;
}

/** Redis loses what it takes in this time, or everything. In a failover, one replica has missed that part too. */
export interface Loss {
  readonly kind: 'rollback' | 'failover' | 'flush';
  readonly replica: number;
  readonly milliseconds: number;
}

export type Event =
  | Sending
  | Outage
  | Loss
  | { readonly kind: 'queue'; readonly user: string; readonly calls: readonly Call[] }
  | { readonly kind: 'offline' | 'lose answers'; readonly user: string; readonly milliseconds: number };

export type Step = Event & { readonly number: number; readonly pauseMilliseconds: number };

export interface CheckSchedule {
  readonly seed: number;
  readonly steps: readonly Step[];
}

const namesIn = <Name extends string>(table: Record<Name, unknown>) =>
  Object.keys(table).filter((name): name is Name => name in table);

const uncheckedNames = ['walkIn', 'addBed', 'addTowels', 'takeTowel', 'clean'] as const;
const allNames = [...namesIn(checked), ...namesIn(generated), ...namesIn(slow), ...uncheckedNames];

/** Mutations that compete with each other. A burst draws most of its calls from one group. */
const rivals: readonly (readonly Call['name'][])[] = [
  ['book', 'bookThenCount', 'move', 'cancel', 'walkIn'],
  ['bookUpToCapacity', 'bookAsGuest', 'bookOnBudget', 'reprice', 'cancel', 'walkIn'],
  ['append', 'reprice', 'reprice', 'move', 'walkIn'],
  ['bookInWing', 'changeWing', 'bookIfFewPlain', 'upgrade', 'cancel'],
  ['holdOrRelease', 'takeOrReturnKey', 'knock', 'clean', 'takeBed', 'addBed'],
  ['addMemo', 'addMemo', 'dropMemo', 'createVisit', 'updateVisit'],
  ['addTowels', 'takeTowel', 'takeTowel', 'countTowels', 'countStockedRooms', 'issueTicket', 'createTicket'],
  [...namesIn(slow), 'holdOrRelease', 'takeBed', 'reprice'],
];

const outages = ['kill', 'stop', 'wipe', 'wipe', 'cut', 'silence', 'freeze', 'slow', 'slow', 'lossy', 'deaf'] as const;

class Drawing {
  readonly steps: Step[] = [];
  readonly #random: Random;

  constructor(seed: number) {
    this.#random = new Random(seed);
  }

  addBurst(): void {
    const random = this.#random;
    for (let left = random.pick([0, 1, 1, 2]); left > 0; left -= 1) this.#add(this.#fault(), random.pick([0, 10, 200]));
    const [names, room] = [random.pick(rivals), random.pick(rooms)];
    const pauses = random.pick([[0], [0, 0, 1, 3], [0, 2, 10, 40], [0, 0, 30, 300]]);
    for (let left = 4 + random.below(8); left > 0; left -= 1) {
      if (random.chance(0.06)) this.#add(this.#fault(), 0);
      this.#add(this.#write(names, room), left > 1 ? random.pick(pauses) : random.pick([20, 300, 1_000, 2_500]));
    }
  }

  /** Slow links stretch the writing of a snapshot over several races, and a wiped replica then loads that snapshot. */
  addReload(): void {
    const random = this.#random;
    const [names, room] = [random.pick(rivals), random.pick(rooms)];
    for (let replica = 0; replica < replicaCount; replica += 1)
      this.#add({ kind: 'slow', replica, milliseconds: 2_500 }, 0);
    for (let index = 0; index < 12; index += 1) {
      if (index === 6) this.#add({ kind: 'wipe', replica: random.below(replicaCount), milliseconds: 5 }, 0);
      this.#add(this.#write(names, room), index % 2 === 0 ? 0 : 350);
    }
  }

  #add(event: Event, pauseMilliseconds: number): void {
    this.steps.push({ ...event, number: this.steps.length + 1, pauseMilliseconds });
  }

  #fault(): Event {
    const random = this.#random;
    const [replica, milliseconds] = [random.below(replicaCount), random.pick([5, 100, 300, 600, 1_500, 3_000])];
    const choice = random.fraction();
    if (choice < 0.6) return { kind: random.pick(outages), replica, milliseconds };
    if (choice < 0.8)
      return { kind: random.pick(['rollback', 'failover', 'failover', 'flush']), replica, milliseconds };
    return { kind: random.pick(['offline', 'offline', 'lose answers']), user: random.pick(users), milliseconds };
  }

  #write(names: readonly Call['name'][], room: string): Event {
    const random = this.#random;
    const user = random.pick(users);
    const calls = Array.from({ length: random.pick([1, 1, 1, 1, 2, 3]) }, (_, index) => this.#call(names, room, index));
    if (random.chance(0.25)) return { kind: 'queue', user, calls: calls.map((call) => this.#onDevice(call, user)) };
    const basis = random.chance(0.75) ? 'now' : random.pick(['nothing', 0, 3, 10] as const);
    const repetition = random.pick(['none', 'none', 'none', 'twin', 'retry'] as const);
    return { kind: 'send', replica: random.below(replicaCount), user, calls, basis, repetition };
  }

  #call(names: readonly Call['name'][], room: string, index: number): Call {
    const random = this.#random;
    const from = random.below(12);
    return {
      name: random.pick(random.chance(0.85) ? names : allNames),
      id: `c${this.steps.length + 1}_${index}`,
      room: random.chance(0.8) ? room : random.pick(rooms),
      from,
      to: from + 1 + random.below(4),
      guest: random.pick(['Eve', 'EVE', 'Joe', 'joe', 'Zoë', 'ZOË']),
    };
  }

  /** A device lacks the server's resolvers, and writes its note instead. */
  #onDevice(call: Call, user: string): Call {
    const room = rooms[users.indexOf(user)];
    return room && (call.name in slow || call.name === 'clean') ? { ...call, name: 'note', room } : call;
  }
}

const bursts = 7;

export function drawChecks(seed: number): CheckSchedule {
  const drawing = new Drawing(seed);
  for (let index = 0; index < bursts; index += 1) {
    if (index === seed % bursts) drawing.addReload();
    drawing.addBurst();
  }
  return { seed, steps: drawing.steps };
}
