/** The record of a link under several writers, and what `doctor` makes of states that take days to reach. */
import { describe, expect, it } from 'vitest';
import { siteLimits } from '../../../common/limits/linked-sites.ts';
import type { HubLinkStatus } from '../../../resolvers/link-status.ts';
import { judgeLinks } from '../../../server/inspection/link-findings.ts';
import {
  abandoned,
  changeOf,
  type LinkRecord,
  type Look,
  neverLinked,
  noFigures,
  statusOf,
} from '../../../server/inspection/link-records.ts';

const token = { kind: 'shop', tokenExpiresAt: null };
const look = (replica: string, now: number, seen: Partial<Look> = {}): Look => ({
  ...{ replica, now, token, sighting: undefined, problem: undefined },
  ...seen,
});
const following = (connectedAt: number, backlog = 0) =>
  ({ sighting: { state: 'FOLLOWING', connectedAt, figures: { ...noFigures, backlog } } }) as const;

function recordOf(...looks: readonly Look[]): LinkRecord {
  let record = neverLinked(0);
  for (const one of looks) record = { ...record, ...changeOf(record, one) };
  return record;
}

describe('the record of a link', () => {
  it.each([
    ['idle', () => following(0), 12],
    ['busy', (second: number) => following(0, second), 360],
    ['now and then behind', (second: number) => following(0, second % 2), 600],
    ['failing', () => ({ problem: 'no route' }), 1],
  ])('that is %s for an hour is seldom written', (_, seenAt, expected) => {
    let [record, writes] = [neverLinked(0), 0];
    for (let second = 0; second < 3_600; second += 1) {
      const change = changeOf(record, look('a', 1_000 + second * 1_000, seenAt(second)));
      if (change) [record, writes] = [{ ...record, ...change }, writes + 1];
    }
    expect(writes).toBe(expected);
  });

  it('belongs to the newer of two connections, and outlives the end of the older', () => {
    const looks = [look('a', 10, following(5)), look('b', 20, following(15)), look('a', 30, following(5))];

    const record = recordOf(...looks, look('a', 40, { problem: 'silent' }));

    expect(record).toMatchObject({ state: 'FOLLOWING', replica: 'b', since: 20, problem: 'silent', problemAt: 40 });
  });

  it('is repaired if the end of an old connection wins over its successor', () => {
    expect(recordOf(look('a', 10, following(5)), look('a', 20), look('b', 30, following(15))).replica).toBe('b');
  });

  it('keeps since when a spoke is away, through further problems and a comparison', () => {
    const away = [look('a', 10, following(5)), look('a', 1_000), look('b', 2_000, { problem: 'refused' })];
    const comparing = { sighting: { state: 'COMPARING', connectedAt: 2_500, figures: noFigures } } as const;

    expect(statusOf('s', recordOf(...away), 5_000)).toMatchObject({ sinceMilliseconds: 1_000, lagSeconds: 4 });
    expect(statusOf('s', recordOf(...away, look('b', 3_000, comparing)), 5_000)).toMatchObject({
      ...{ state: 'COMPARING', sinceMilliseconds: 3_000, lagSeconds: 4 },
    });
  });

  it('is offline since the end of the connection, however late that is stored', () => {
    expect(recordOf(look('a', 10, following(5)), look('a', 900, { endedAt: 20 })).since).toBe(20);
  });

  it('is offline since the last sign of a replica that has crashed', () => {
    const record = recordOf(look('a', 10, following(5)));

    expect(abandoned(record, 70, 'crashed')).toMatchObject({
      state: 'OFFLINE',
      since: 70,
      replica: null,
      backlog: null,
    });
    expect(abandoned(record, 0, 'crashed').since).toBe(10);
  });
});

describe('Doctor', () => {
  const link = { name: 'ship', state: 'FOLLOWING', sinceMilliseconds: 0, lagSeconds: 0, backlog: 0 } as const;
  const atSpoke = (hub: Partial<HubLinkStatus>) =>
    judgeLinks({ hub: { ...link, ...hub }, spokes: [], refusedCount: 0 }, 1_000).map(
      ({ kind, text }) => `${kind}: ${text}`,
    );

  it.each<[Partial<HubLinkStatus>, RegExp]>([
    [{}, /^good: The link of ship to its hub works$/],
    [{ lagSeconds: 90 }, /^advice: .* is 90 s behind/],
    [{ backlog: 0.8 * siteLimits.backlogTransactions }, /^fault: The backlog is at 80 % of its limit/],
    [{ backlogBytes: siteLimits.backlogBytes }, /^fault: The backlog is at 100 % of its limit/],
    [{ tokenExpiresAtMilliseconds: 60_000 }, /^advice: HUB_TOKEN expires at 1970-01-01T00:01:00Z: make a new/],
    [{ tokenExpiresAtMilliseconds: 1_000 }, /^fault: HUB_TOKEN expired/],
    [{ clockAheadSeconds: -30 }, /^fault: The clock of this site is 30 s behind that of the hub/],
    [{ differences: 2 }, /^fault: .* has repaired 2 documents/],
    [{ state: 'OFFLINE', sinceMilliseconds: 9, problem: 'old', problemAtMilliseconds: 5 }, /: check the network/],
  ])('judges a spoke with %j', (hub, expected) => {
    expect(atSpoke(hub).at(-1)).toMatch(expected);
  });

  it('ticks a hub only if all spokes are linked, and names a bad token among the causes', () => {
    const atHub = (...states: readonly HubLinkStatus['state'][]) => {
      const spokes = states.map((state) => ({ ...link, state }));
      const found = judgeLinks({ hub: undefined, spokes, refusedCount: 0, takesSpokes: true }, 0);
      return found.map(({ kind, text }) => `${kind}: ${text}`);
    };

    expect(atHub('FOLLOWING', 'COMPARING')).toEqual(['good: This hub is linked to 2 of its 2 spokes']);
    expect(atHub('OFFLINE')).toEqual([
      'advice: This hub is linked to 0 of its 1 spoke',
      expect.stringMatching(/^advice: Offline: ship .*HUB_TOKEN/),
    ]);
    expect(atHub()).toEqual([expect.stringMatching(/^advice: No spoke has linked .*HUB_TOKEN/)]);
  });

  it('names a few of the spokes that have one trouble, and says nothing at a site without links', () => {
    const spokes = Array.from({ length: 200 }, (_, at) => ({ ...link, name: `s${at}`, clockAheadSeconds: 5 }));

    expect(judgeLinks({ hub: undefined, spokes, refusedCount: 0 }, 0).map(({ text }) => text)).toEqual([
      'This hub is linked to 200 of its 200 spokes',
      expect.stringMatching(/^The clocks of s0 \(5 s ahead\), .* s4 \(5 s ahead\) and 195 more differ/),
    ]);
    expect(judgeLinks({ hub: undefined, spokes: [], refusedCount: 0 }, 0)).toEqual([]);
  });
});
