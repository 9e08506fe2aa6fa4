/**
 * Judges what listeners saw. Each vote has a power of two as its weight, so a counter tells which votes it contains.
 * A vote may be refused long after it was shown, so the verdict comes at the end.
 */
import { isDeepStrictEqual } from 'node:util';

interface Nodes<Node> {
  readonly nodes: readonly Node[];
}

export interface Card {
  readonly _id: string;
  readonly column: string;
  readonly votes: number;
}

export interface Ballot {
  readonly _id: string;
  readonly weight: number;
  readonly kind: string;
}

export interface Shown {
  readonly cards: Nodes<Card>;
  readonly ballots: Nodes<Ballot>;
  readonly receipts?: Nodes<{ readonly weight: number }>;
}

export interface Vote {
  readonly weight: number;
  readonly card: string;
  /** The weights of the votes that its tab showed. */
  readonly causes: readonly number[];
  /** Whether the server has a reason to refuse it, asked at the end. */
  readonly mayBeRefused: () => boolean;
  /** `unknown`: its device was killed before the mutation resolved. */
  outcome: 'unknown' | 'stored' | 'failed';
}

export interface Sight {
  readonly listener: string;
  readonly shown: Shown;
  /** The weights of the votes that the listener must show, unless they end up refused or their board is hidden. */
  readonly known: readonly number[];
  /** Which receipts it asked for. */
  readonly matches?: ((ballot: Ballot, card: Card) => boolean) | undefined;
}

export const weightsOf = (records: Shown['receipts']): number[] =>
  (records?.nodes ?? []).map(({ weight }) => weight).sort((one, other) => one - other);

/** The id of a further card begins with that of its board's first card. */
export const firstCardOf = (card: string): string => card.replace(/ .*/, '');

export class Judge {
  readonly votes = new Map<number, Vote>();
  /** By weight, the code of the refusal. */
  readonly handedBack = new Map<number, string | undefined>();
  readonly faults: string[] = [];
  readonly sights: Sight[] = [];

  /** @param stored what the server has in the end @returns all faults */
  verdict(stored: Shown): readonly string[] {
    const idsByWeight = new Map(stored.ballots.nodes.map(({ weight, _id }) => [weight, _id]));
    const ofServer = { listener: 'the server', shown: stored, known: [], matches: () => true };
    const ofSights = [ofServer, ...this.sights].flatMap((sight) =>
      [...this.#torn(sight), ...this.#missing(sight, idsByWeight)].map(
        (fault) => `${sight.listener} ${fault}: ${JSON.stringify(sight.shown)}`,
      ),
    );
    return [...this.faults, ...this.#miscounted(idsByWeight), ...ofSights];
  }

  *#miscounted(counted: ReadonlyMap<number, string>): Generator<string> {
    for (const { weight, outcome, mayBeRefused } of this.votes.values()) {
      const [counts, isRefused] = [counted.has(weight), this.handedBack.has(weight)];
      const code = this.handedBack.get(weight);
      if (outcome === 'stored' && !counts && !isRefused) yield `vote ${weight} is lost`;
      if (outcome === 'failed' && counts) yield `vote ${weight} failed, but counts`;
      if (isRefused && counts) yield `vote ${weight} counts, but is handed back with ${code}`;
      if (isRefused && !mayBeRefused()) yield `vote ${weight} is refused without a reason, with ${code}`;
    }
  }

  *#torn({ shown: { cards, ballots, receipts }, matches }: Sight): Generator<string> {
    const cardOf = ({ weight }: Ballot) => cards.nodes.find(({ _id }) => _id === this.votes.get(weight)?.card);
    if (new Set(weightsOf(ballots)).size < ballots.nodes.length) yield 'shows a vote twice';
    if (!ballots.nodes.every(cardOf)) yield 'shows a ballot without its card';
    const expected: Ballot[] = [];
    for (const card of cards.nodes) {
      const own = ballots.nodes.filter((ballot) => cardOf(ballot) === card);
      const sum = own.reduce((sum, { weight }) => sum + weight, 0);
      if (sum !== card.votes) yield `shows a counter that is off by ${card.votes - sum}`;
      expected.push(...own.filter((ballot) => matches?.(ballot, card)));
    }
    if (!isDeepStrictEqual(weightsOf(receipts), weightsOf({ nodes: expected }))) yield 'shows wrong receipts';
  }

  *#missing({ shown: { cards, ballots }, known }: Sight, counted: ReadonlyMap<number, string>): Generator<string> {
    const weights = weightsOf(ballots);
    const isMissing = (weight: number) =>
      counted.has(weight) &&
      !weights.includes(weight) &&
      cards.nodes.some(({ _id }) => _id === firstCardOf(this.votes.get(weight)?.card ?? ''));
    for (const weight of known.filter(isMissing)) yield `drops vote ${weight}`;
    for (const { weight, _id } of ballots.nodes) {
      if ((counted.get(weight) ?? _id) !== _id) yield `shows vote ${weight} with another id than the server`;
      for (const cause of this.votes.get(weight)?.causes.filter(isMissing) ?? [])
        yield `shows vote ${weight} before its cause ${cause}`;
    }
  }
}
