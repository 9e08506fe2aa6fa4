import { describe, expect, it } from 'vitest';
import { decodeToken, type Token } from '../../../replica/names/causality-token.ts';
import { Standing } from '../../../replica/readers/standing.ts';
import { Inside, TestSite, write } from '../sync/inside.ts';

const other = 'b.bbbbbbbb';

/** A replica with two entries, of three transactions. */
async function standing() {
  const site = new TestSite();
  const inside = new Inside(site).open();
  site.append(write(other, 1));
  site.append(write(other, 2), write(other, 3));
  await inside.follower.catchUp();
  const link = { isInLog: true };
  const own = decodeToken(inside.state.token, 'token');
  return { site, inside, link, standing: new Standing(inside.state, link), own };
}

describe('a token', () => {
  it('of the present version is here', async () => {
    const { standing: here, own } = await standing();
    expect([here.knows(own), here.shows(own), here.isReached(own)]).toEqual([true, true, true]);
  });

  it('of a later position is not here yet', async () => {
    const { standing: here, own } = await standing();
    expect(here.shows({ ...own, position: 4 })).toBe(false);
  });

  it('of an earlier position is here if its chain hash matches; within an entry, the hash of the entry counts', async () => {
    const { site, standing: here, own } = await standing();
    const marks = site.published.map(({ mark }) => mark.slice(0, own.mark.length));
    expect(here.shows({ ...own, position: 1, mark: marks[0] ?? '' })).toBe(true);
    expect(here.shows({ ...own, position: 2, mark: marks[1] ?? '' })).toBe(true);
    expect(() => here.shows({ ...own, position: 2, mark: marks[0] ?? '' })).toThrow(/TOKEN|history/i);
  });

  it('of position 0 is here, unless it has the chain hash of another log', async () => {
    const { site, standing: here, own } = await standing();
    const before = site.published[0]?.before.slice(0, own.mark.length) ?? '';
    expect(here.shows({ ...own, position: 0, mark: before })).toBe(true);
    expect(() => here.shows({ ...own, position: 0 })).toThrow(/history/);
  });

  it.each<[string, (token: Token) => Token]>([
    ['with another chain hash', (token) => ({ ...token, mark: 'f'.repeat(token.mark.length) })],
    ['of a log that is not known', (token) => ({ ...token, log: 'f'.repeat(32) })],
  ])('%s belongs to another history', async (_, change) => {
    const { standing: here, own } = await standing();
    expect(() => here.shows(change(own))).toThrow(expect.objectContaining({ code: 'TOKEN_UNREACHABLE' }));
    expect(here.isReached(change(own))).toBe(false);
  });

  it('of an unknown log is recognised without an error', async () => {
    const { standing: here, own } = await standing();
    expect(here.knows({ ...own, log: 'f'.repeat(32) })).toBe(false);
  });

  it('is not here if its position is forgotten and the replica is not in the log', async () => {
    const { inside, link, standing: here, own } = await standing();
    Object.assign(inside.state.prefix.marks, { at: () => undefined });
    expect(here.shows({ ...own, position: 2 })).toBe(true);
    // P100. The first entry has another chain hash.
    expect(() => here.shows({ ...own, position: 1 })).toThrow(/history/);
    link.isInLog = false;
    expect(here.shows({ ...own, position: 2 })).toBe(false);
  });

  it('with journaled numbers is here once these transactions are in the log, or visible', async () => {
    const { inside, standing: here, own } = await standing();
    const wanted = { ...own, journaled: new Map([['a.aaaaaaaa', 2]]) };
    expect(here.shows(wanted)).toBe(false);
    inside.state.journal(write('a.aaaaaaaa', 1), false);
    expect(here.shows(wanted)).toBe(false);
    inside.state.journal(write('a.aaaaaaaa', 2), false);
    expect(here.shows(wanted)).toBe(true);
    expect(here.shows({ ...own, journaled: new Map([[other, 3]]) })).toBe(true);
    expect(here.shows({ ...own, journaled: new Map([[other, 4]]) })).toBe(false);
  });
});

describe('while the transactions of one entry are applied', () => {
  it('the token of the present one is here, and that of the next one is not', async () => {
    const site = new TestSite();
    const inside = new Inside(site).open();
    const here = new Standing(inside.state, { isInLog: true });
    const seen: unknown[] = [];
    inside.state.watch({
      changed: () => {
        const { position } = decodeToken(inside.state.token, 'token');
        const token = decodeToken(inside.state.token, 'token');
        seen.push([position, here.shows(token), here.shows({ ...token, position: position + 1 })]);
      },
    });
    site.append(write(other, 1), write(other, 2));
    await inside.follower.catchUp();
    expect(seen).toEqual([
      [1, true, false],
      [2, true, false],
    ]);
  });
});
