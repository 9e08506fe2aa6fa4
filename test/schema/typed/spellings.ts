/**
 * Random values of each kind in random spellings. A value's meaning is an integer, by which values are
 * equal and ordered.
 */
import * as fc from 'fast-check';
import { encodeGlobalId } from '../../../resolvers/global-ids.ts';

export type Spelling = string | number;

export interface SpeltKind {
  /** Few, so that documents and operands often have the same one. */
  readonly meanings: readonly bigint[];
  readonly spellings: (meaning: bigint) => readonly Spelling[];
  /** The meaning of what the typed API shows. */
  readonly meaningOf: (shown: string) => bigint;
}

/** In billionths. */
const decimals: SpeltKind = {
  meanings: [
    -100_100_000_000n,
    -1n,
    0n,
    100n,
    9_500_000_000n,
    10_000_000_000n,
    1234567890_123456789n,
    1234567890_123456788n,
  ],
  spellings(meaning) {
    const [sign, size] = meaning < 0n ? ['-', -meaning] : ['', meaning];
    const long = `${size / 10n ** 9n}.${String(size % 10n ** 9n).padStart(9, '0')}`;
    const short = long.replace(/\.?0*$/, '');
    const texts = [`${sign}${long}`, `${sign}${short}`, `${sign || '+'}0${short}`, `${meaning}e-9`];
    return short.length > 15 ? texts : [...texts, Number(`${sign}${short}`)];
  },
  meaningOf(shown) {
    const [whole = '', fraction = ''] = shown.split('.');
    return BigInt(whole + fraction.padEnd(9, '0'));
  },
};

const integers = (meanings: readonly bigint[]): SpeltKind => ({
  meanings,
  spellings: (meaning) => [
    String(meaning),
    String(meaning).replace(/^(?=\d)/, '+'),
    ...(Number.isSafeInteger(Number(meaning)) ? [Number(meaning)] : []),
  ],
  meaningOf: BigInt,
});

const hour = 3_600_000;
const clockAt = (meaning: bigint, hours: number) => new Date(Number(meaning) + hours * hour).toISOString().slice(0, -1);
const times = (texts: readonly string[], spellings: SpeltKind['spellings']): SpeltKind => {
  const meaningOf = (text: string) => BigInt(Date.parse(text));
  return { meanings: texts.map(meaningOf), spellings, meaningOf };
};

const instants = times(
  [
    '2024-02-29T23:30:00Z',
    '2026-03-01T00:00:00Z',
    '2026-03-01T09:00:00Z',
    '2026-03-01T09:00:00.001Z',
    '2026-03-31T11:00:00Z',
  ],
  (meaning) => [
    `${clockAt(meaning, 0)}Z`,
    `${clockAt(meaning, 0).replace('.000', '')}z`,
    `${clockAt(meaning, 2)}+02:00`,
    `${clockAt(meaning, -11).replace('T', ' ')}456-11`,
    `${clockAt(meaning, 5.5).replace('T', ' ')} +0530`,
    `${clockAt(meaning, 0).replace(/[-:]/g, '')}Z`,
  ],
);

const days = times(['2024-02-29', '2025-12-31', '2026-03-01', '2026-03-02'], (meaning) => [
  clockAt(meaning, 0).slice(0, 10),
  `${clockAt(meaning, 0)}Z`,
  clockAt(meaning, 0).replace('T', ' '),
]);

const ids: SpeltKind = { meanings: [0n, 7n, 42n], spellings: (id) => [String(id), Number(id)], meaningOf: BigInt };

const references: SpeltKind = {
  ...ids,
  spellings: (id) => [...ids.spellings(id), encodeGlobalId({ view: 'typed', collection: 'shops', id: String(id) })],
};

export const speltKinds = {
  decimal: decimals,
  int64: integers([-(2n ** 63n), -5n, 9n, 10n, 2n ** 60n, 2n ** 60n + 1n]),
  uint64: integers([0n, 9n, 10n, 2n ** 64n - 2n, 2n ** 64n - 1n]),
  dateTime: instants,
  date: days,
  id: ids,
  reference: references,
};

export interface Spelt {
  readonly meaning: bigint;
  readonly spelling: Spelling;
}

export const spelt = ({ meanings, spellings }: SpeltKind): fc.Arbitrary<Spelt> =>
  fc
    .constantFrom(...meanings)
    .chain((meaning) => fc.constantFrom(...spellings(meaning)).map((spelling) => ({ meaning, spelling })));
