/** A client whose listeners tell the judge all that they see. */
import type { Client, Result } from '../../../../clients/client/types.ts';
import { type Ballot, type Card, type Judge, type Shown, weightsOf } from './judge.ts';

export interface Filter {
  readonly where: Record<string, unknown>;
  readonly matches: (ballot: Ballot, card: Card) => boolean;
}

/** Of receipts, for scopes that come and go. */
export const filters: readonly Filter[] = [
  { where: {}, matches: () => true },
  { where: { kind: { eq: 'yes' } }, matches: ({ kind }) => kind === 'yes' },
  { where: { kind: { in: ['yes', 'no'] } }, matches: ({ kind }) => kind === 'yes' || kind === 'no' },
  { where: { card: { is: { column: { eq: 'open' } } } }, matches: (_, { column }) => column === 'open' },
];

const cards = 'cards(first: 100) { nodes { _id column votes } }';
const ballots = 'ballots(first: 100) { nodes { _id weight kind } }';
export const withoutReceipts = `{ ${cards} ${ballots} }`;
export const withReceipts = `query ($where: ReceiptFilter) {
  ${cards} ${ballots} receipts(where: $where, first: 100) { nodes { weight } }
}`;

export class Tab {
  readonly name: string;
  readonly client: Client;
  /** The last result of each watch, by its filter. */
  readonly results = new Map<Filter | undefined, Result<Shown>>();
  /** The weights of the votes that it has shown, or that its device had stored when it opened. */
  readonly known: Set<number>;
  readonly #judge: Judge;
  readonly #now: () => number;
  readonly #stops: (() => void)[] = [];

  /** @param now gives the number of the present step */
  constructor(name: string, client: Client, judge: Judge, stored: readonly number[], now: () => number) {
    this.name = name;
    this.client = client;
    this.known = new Set(stored);
    this.#judge = judge;
    this.#now = now;
    this.watch(undefined);
    this.#watchApart();
  }

  get shown(): Shown | undefined {
    return this.results.get(undefined)?.data ?? undefined;
  }

  watch(filter: Filter | undefined): void {
    const listener = (result: Result<Shown>) => {
      this.results.set(filter, result);
      this.report(result, filter);
    };
    this.#stops.push(this.client.watch(filter ? withReceipts : withoutReceipts, { where: filter?.where }, listener));
  }

  report({ data, errors, extensions: { source } }: Result<Shown>, filter?: Filter): void {
    const listener = `${this.name} at step ${this.#now()} (${source}, ${JSON.stringify(filter?.where)})`;
    if (errors?.some(({ extensions }) => extensions?.code !== 'NOT_SYNCED'))
      this.#judge.faults.push(`${listener} gets ${JSON.stringify(errors)}`);
    if (!data || errors) return;
    // The server's answers travel beside the sync, so either may be ahead.
    const known = source === 'device' ? [...this.known] : [];
    this.#judge.sights.push({ listener, shown: data, known, matches: filter?.matches });
    if (source === 'device') for (const weight of weightsOf(data.ballots)) this.known.add(weight);
  }

  stopWatching(): void {
    for (const stop of this.#stops.splice(0)) stop();
  }

  /** A page renders after a run of listeners, so separate watches must agree by then. */
  #watchApart(): void {
    let parts: Partial<Shown> = {};
    const render = () => {
      const { cards, ballots } = parts;
      if (cards && ballots) this.report({ data: { cards, ballots }, extensions: { source: 'device' } });
    };
    for (const document of [`subscription { ${cards} }`, `{ ${ballots} }`]) {
      const listener = ({ data, extensions }: Result<Partial<Shown>>) => {
        parts = data && extensions.source === 'device' ? { ...parts, ...data } : {};
        queueMicrotask(render);
      };
      this.#stops.push(this.client.watch(document, {}, listener));
    }
  }
}
