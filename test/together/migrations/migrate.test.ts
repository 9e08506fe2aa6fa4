/** `migrate` at the commit of a write, and by `tideline migrate`. */
import { describe, expect, it } from 'vitest';
import { asAdmin } from '../../clients/adapters/members.ts';
import { adminSecret, bearer } from '../../server/identity/tokens.ts';
import { type Site, withSite } from './site.ts';

let site: Site;
withSite((opened) => {
  site = opened;
});

const contact = 'Ann Old';

describe.each(['guarded', 'guardedByBoth', 'unguarded', 'consuming'])('a split whose function is %s', (people) => {
  it('is made by a write of another field, and loses to an earlier edit without a conflict', async () => {
    const basedOn = await site.store(people, { _id: 'filled', contact });

    await site.edit(people, 'filled', { note: 'x' });
    expect(await site.read(people, 'filled')).toMatchObject({ first: 'Ann', last: 'Old' });
    await site.edit(people, 'filled', { first: 'Anna', last: undefined }, { basedOn, writtenAt: 1e12, client: 'c' });

    const edited = await site.read(people, 'filled');
    expect([edited.first, edited.last ?? null, edited.conflicts]).toEqual(['Anna', null, undefined]);
  });

  it('is made again by each change of the old field', async () => {
    await site.store(people, { _id: 'again', contact });

    for (const [first, last] of [
      ['Bea', 'New'],
      ['Bea', 'Newer'],
    ]) {
      await site.edit(people, 'again', { contact: `${first} ${last}` });
      expect(await site.read(people, 'again')).toMatchObject({ first, last });
    }
  });

  it('is made again by the command after a replica without it has changed the old field', async () => {
    await site.store(people, { _id: 'outdated', contact }, { _id: 'corrected', contact });
    await site.migrate(people, ['outdated', 'corrected']);
    await site.edit(people, 'corrected', { first: 'Anna' });
    await site.follow(site.young);
    await site.store(people, { _id: 'outdated', contact: 'Bea New' }, { _id: 'corrected', contact: 'Ann Wed' });

    await site.migrate(people, ['outdated', 'corrected']);

    expect(await site.read(people, 'outdated')).toMatchObject({ first: 'Bea', last: 'New' });
    // A function that clears the old field must keep the later edit somewhere.
    const corrected = people === 'consuming' ? { first: 'Ann', conflicts: ['first'] } : { first: 'Anna' };
    expect(await site.read(people, 'corrected')).toMatchObject(corrected);
    expect(await site.migrate(people, ['outdated', 'corrected'])).toEqual([]);
  });

  it('keeps what users write to the new fields, or remove', async () => {
    await site.store(people, { _id: 'edited', contact }, { _id: 'cleared', contact });
    await site.edit(people, 'edited', { first: 'Anna' });
    await site.edit(people, 'cleared', { first: undefined, last: undefined });

    for (const id of ['edited', 'cleared']) await site.edit(people, id, { note: 'x' });

    expect(await site.migrate(people, ['edited', 'cleared'])).toEqual([]);
    expect(await site.read(people, 'edited')).toMatchObject({ first: 'Anna', last: 'Old' });
    const cleared = await site.read(people, 'cleared');
    expect([cleared.first ?? null, cleared.last ?? null]).toEqual([null, null]);
  });

  it('follows the winner of two edits of the old field, and lists the loser', async () => {
    const basedOn = await site.store(people, { _id: 'rivals', contact });

    await site.edit(people, 'rivals', { contact: 'Bea Late' });
    await site.edit(people, 'rivals', { contact: 'Cy Early' }, { basedOn, writtenAt: 1e12, client: 'c' });

    expect(await site.read(people, 'rivals')).toMatchObject({ first: 'Bea', last: 'Late', conflicts: ['contact'] });
  });

  it('refuses a value of the old field for which it throws', async () => {
    await site.store(people, { _id: 'thrown', contact });

    const { errors } = await site.edit(people, 'thrown', { contact: 'Cher' });

    expect(errors).toMatchObject([{ message: expect.stringContaining('check the values of contact') }]);
  });
});

describe('a write', () => {
  it('may have values of former kinds, for counters, sets and members of maps too', async () => {
    const document = { _id: 'kinds', size: '3', stock: '5', tags: 'a,b', place: { shelf: '7', room: 'A' } };

    await site.send('mutation ($document: JSON!) { upsert(collection: "parts", document: $document) { __typename } }', {
      document,
    });
    const { data } = await site.send(
      'mutation { updatePart(id: "kinds", increment: { stock: 1 }) { part { size stock tags place { shelf room } } } }',
      {},
    );

    expect(data).toEqual({
      updatePart: { part: { size: 3, stock: 6, tags: ['a', 'b'], place: { shelf: 7, room: 'A' } } },
    });
  });

  it('is refused if a value stays unfit, and names its field', async () => {
    await site.store('parts', { _id: 'unfit', size: 1 });

    for (const size of [true, 0, '0', 'many']) {
      const { errors } = await site.edit('parts', 'unfit', { size });
      expect(errors).toMatchObject([{ extensions: { code: 'BAD_USER_INPUT', argument: 'operations.size' } }]);
    }
    expect(await site.read('parts', 'unfit')).toEqual({ size: 1 });
  });

  it('that loses stays as a conflict in the new kind', async () => {
    const basedOn = await site.store('parts', { _id: 'loser', size: '1' });
    await site.edit('parts', 'loser', { size: 2 });

    await site.edit('parts', 'loser', { size: '3' }, { basedOn, writtenAt: 1e12, client: 'c' });

    expect(await asAdmin(site.young, '{ part(id: "loser") { size conflicts { retained { value } } } }')).toEqual({
      part: { size: 2, conflicts: [{ retained: [{ value: 3 }] }] },
    });
  });

  it('is still refused by GraphQL for a misspelt member, and without migrate', async () => {
    const codes = [];
    for (const field of ['upsertPart(part: { place: { shelve: 1 } })', 'upsertPlain1(plain1: { size: "1" })'])
      codes.push((await site.send(`mutation { ${field} { __typename } }`, {})).errors[0]?.extensions.code);

    expect(codes).toEqual(['GRAPHQL_VALIDATION_FAILED', 'GRAPHQL_VALIDATION_FAILED']);
  });

  it('is not refused for what the stored document lacks', async () => {
    const stored = [{ name: 'secret' }, { number: 'taken' }, { formerly: 'missing' }];
    await site.store('parts', { code: 'taken' }, ...stored.map((fields, at) => ({ _id: `lacks${at}`, ...fields })));

    for (const [at, fields] of stored.entries()) {
      await site.edit('parts', `lacks${at}`, { size: 1 });
      expect(await site.read('parts', `lacks${at}`)).toEqual({ ...fields, size: 1 });
    }
  });

  it('does not learn what the function throws, which may quote hidden fields', async () => {
    await site.store('parts', { _id: 'hidden', cost: '99' });

    const { errors } = await site.edit('parts', 'hidden', { name: 'secret' });

    expect(errors.map(({ message }) => message)).toEqual([
      'operations: migrate of parts fails for this write: check the values of name',
    ]);
  });

  it('changes a unique field that the command has filled, although it had not seen that', async () => {
    const basedOn = await site.store('parts', { _id: 'renumbered', number: 'n1' });
    await site.migrate('parts', ['renumbered']);

    await site.edit('parts', 'renumbered', { number: 'n2' }, { basedOn });

    expect(await site.read('parts', 'renumbered')).toEqual({ number: 'n2', code: 'n2' });
  });
});

describe('migrateDocuments', () => {
  it('changes a document once, if two replicas run it at once, or one twice', async () => {
    await site.store('parts', { _id: 'twice', stock: '5' });

    const both = await Promise.all([site.young, site.other].map((at) => site.migrate('parts', ['twice'], at)));
    await site.follow(site.other);

    expect(both.flat()).toEqual([{ _id: 'twice', problem: null }]);
    expect(await site.migrate('parts', ['twice', 'missing'])).toEqual([]);
    expect(await site.read('parts', 'twice')).toEqual({ stock: 5 });
  });

  it('replaces what an earlier migration wrote, without a conflict', async () => {
    await site.store('unguarded', { _id: 'second', contact });
    await site.migrate('unguarded', ['second']);
    await site.follow(site.young);
    await site.store('unguarded', { _id: 'second', contact: 'Bea New' });

    await site.migrate('unguarded', ['second']);

    expect(await site.read('unguarded', 'second')).toEqual({ contact: 'Bea New', first: 'Bea', last: 'New' });
  });

  it('leaves a conflict to the users if its values would merge', async () => {
    const basedOn = await site.store('parts', { _id: 'disputed', tags: 'a' });
    await site.store('parts', { _id: 'disputed', tags: 'b' });
    await site.edit('parts', 'disputed', { tags: null }, { basedOn, writtenAt: 1e12, client: 'c' });

    expect(await site.migrate('parts', ['disputed'])).toEqual([
      { _id: 'disputed', problem: 'tags has a conflict: settle it, and migrate again' },
    ]);
    expect(await site.read('parts', 'disputed')).toEqual({ tags: 'b', conflicts: ['tags'] });
  });

  it('is for the admin', async () => {
    const { errors } = await site.send('mutation { migrateDocuments(collection: "parts", ids: []) { _id } }', {});

    expect(errors).toMatchObject([{ extensions: { code: 'FORBIDDEN' } }]);
  });

  it('loses to the writes of a replica that was cut off, and a removal there leaves nothing', async () => {
    await site.store('parts', { _id: 'cut edit', name: ' a' }, { _id: 'cut removal', name: ' a' });
    site.link.cut();
    const mutation = `mutation { remove(collection: "parts", id: "cut removal") { ids }
      upsert(collection: "parts", document: { _id: "cut edit", name: "b" }) { __typename } }`;
    await asAdmin(site.old, mutation);
    await site.migrate('parts', ['cut edit', 'cut removal']);
    site.link.heal();
    await site.follow(site.old);

    expect([await site.read('parts', 'cut edit'), await site.read('parts', 'cut removal')]).toEqual([
      { name: 'b' },
      null,
    ]);
  });
});

describe('tideline migrate', () => {
  const clear = async (collection: string) => {
    await site.young.ask(
      `mutation { removeMany(collection: "${collection}", where: {}, all: true) { ids } }`,
      {},
      bearer(adminSecret),
    );
    await site.follow(site.young);
  };

  it('names each document that fails, and goes on; a dry run says the same, and writes nothing', async () => {
    await clear('parts');
    const stored = [{ name: 'secret' }, { size: '0' }, { name: 'endless' }, { number: 'n' }, { formerly: 'x' }];
    const documents = [{ code: 'n' }, ...stored, { name: ' a' }];
    await site.store('parts', ...documents.map((fields, at) => ({ _id: `p${at}`, ...fields })));

    const tried = await site.run('parts', '--dry-run');
    expect(await site.read('parts', 'p6')).toEqual({ name: ' a' });
    const done = await site.run('parts');

    expect(tried.stdout).toMatch(/^1 of 7 documents of parts would be migrated, 5 would fail /);
    expect(done.stdout).toMatch(/^1 of 7 documents of parts migrated, 5 failed /);
    for (const { code, stderr } of [tried, done]) {
      expect(code).toBe(1);
      expect(stderr.match(/^parts .*/gm)?.sort()).toEqual([
        'parts "p1": costs null',
        expect.stringMatching(/^parts "p2": size: .* at least 1/),
        'parts "p3": changes size again at each call: return undefined for a migrated document',
        expect.stringMatching(/^parts "p4": NOT_UNIQUE/),
        expect.stringMatching(/^parts "p5": DOCUMENT_NOT_FOUND/),
      ]);
    }
    expect(await site.read('parts', 'p6')).toEqual({ name: 'a' });
  });

  it('warns of a field that may be stale, and exits with 0', async () => {
    await clear('guarded');
    await site.store('guarded', { _id: 'stale', contact });
    await site.edit('guarded', 'stale', { contact: 'Bea Old' });
    await site.follow(site.young);
    await site.store('guarded', { _id: 'stale', contact: 'Cy Old' });

    const { code, stderr } = await site.run('guarded');

    expect(code).toBe(0);
    expect(stderr).toContain('warning: guarded "stale": first does not follow from contact');
  });

  it.each([
    ['consuming', 1],
    ['guarded', 0],
  ])('for %s, gives %i warning about a cleared field that clients can write', async (people, warnings) => {
    await clear(people);
    await site.store(people, ...['a', 'b'].map((_id) => ({ _id, contact })));

    for (const flags of [['--dry-run'], []]) {
      const { code, stderr } = await site.run(people, '--batch', '1', ...flags);

      expect(code).toBe(0);
      expect(stderr.match(/warning: \w+: migrate clears contact,/g) ?? []).toHaveLength(warnings);
    }
  });

  it('continues after a cursor', async () => {
    await clear('guarded');
    await site.store('guarded', ...['a', 'b', 'c', 'd'].map((_id) => ({ _id, contact })));
    const page = await asAdmin(site.young, '{ documents(collection: "guarded", first: 1) { pageInfo { endCursor } } }');

    const rest = await site.run('guarded', '--batch', '2', '--after', Object(page).documents.pageInfo.endCursor);
    const all = await site.run('guarded');

    expect([rest.code, rest.stdout]).toEqual([0, expect.stringMatching(/^3 of 3 documents of guarded migrated \(/)]);
    expect(all.stdout).toMatch(/^1 of 4 documents of guarded migrated \(/);
  });

  it('refuses --defaults for a collection that reads none, without the advice to continue', async () => {
    const { code, stderr } = await site.run('plain', '--defaults');

    expect([code, stderr]).toEqual([1, expect.stringContaining('plain reads no defaults')]);
    expect(stderr).not.toContain('continue');
  });

  it('refuses a collection without migrate', async () => {
    const { code, stderr } = await site.run('plain');

    expect([code, stderr]).toEqual([1, expect.stringContaining('plain has no migrate')]);
  });
});
