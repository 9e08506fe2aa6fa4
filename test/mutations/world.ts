/** Faults that the product has had where features meet. Each is put back in one place. */
import type { Mutation } from './mutation.ts';

export const ofWorld: readonly Mutation[] = [
  {
    rule: 'H35',
    what: 'a removal that had not seen an undo is not completed',
    file: 'server/jobs.ts',
    find: 'startCompletingRemovals({ ...base, timers: system.timers, access, jobs }, signal)',
    replacement: 'Promise.resolve()',
  },
  {
    rule: 'X5',
    what: 'a dependent that a device made after an unseen erasure is dropped in silence',
    file: 'replica/transactions/erased-writes.ts',
    find: 'erased.precedesWrite && this.#isCreated(touched)',
    replacement: 'own && erased.precedesWrite && this.#isCreated(touched)',
  },
  {
    rule: 'X46',
    what: 'a device uploads an erased file again',
    file: 'uploads/erased.ts',
    find: 'lastErasureOf(reader, attachment) > Number(lastErasure)',
    replacement: 'false',
  },
  {
    rule: 'V27',
    what: 'a queued upsert of a shown row reverses a later removal',
    file: 'access/shown-rows.ts',
    find: 'showed === false || !this.#isMissing(row)',
    replacement: 'true',
  },
  {
    rule: 'V29',
    what: 'a queued removal beside an edit leaves a remnant',
    file: 'access/remnants.ts',
    find: '!mayLeaveRemnant',
    replacement: 'false',
  },
  {
    rule: 'V30',
    what: 'a queued write by filter misses a row in silence',
    file: 'resolvers/write-requests.ts',
    find: 'matched.filter((id) => !reached.has(id))',
    replacement: '[]',
  },
  {
    rule: 'V31',
    what: 'the result of a queued mutation names nothing that can be undone',
    file: 'resolvers/undo/alias.ts',
    find: '!name.startsWith(aliasPrefix)',
    replacement: 'true',
  },
  {
    rule: 'H39',
    what: 'an undo yields to an edit that had not seen the mistake',
    file: 'replica/undo/rivals.ts',
    find: 'isLeft(stamp) && !isFormer(stamp)',
    replacement: 'false',
  },
  {
    rule: 'H40',
    what: "an undo yields to a sink's reaction",
    file: 'resolvers/undo/server-writes.ts',
    find: 'authorsOfSinks(definitions).has(author)',
    replacement: 'false',
  },
  {
    rule: 'D38',
    what: 'a migrated value loses the stamp of its source',
    file: 'definitions/migrated-fields.ts',
    find: 'withBackfills(migration, operations)',
    replacement: 'operations',
  },
  {
    rule: 'W41',
    what: "an edit is dated by the clock's offset at its sending",
    file: 'clients/connection/moments.ts',
    find: 'latest && isSteady(edit, latest)',
    replacement: 'latest',
  },
];
