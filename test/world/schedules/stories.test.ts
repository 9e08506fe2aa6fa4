/** The parts of random schedules in which the judge notices the faults of test/mutations/world.ts. */
import { expect, it } from 'vitest';
import { drawSchedule } from './draw.ts';
import { runSchedule } from './run.ts';

it.each([
  ['H35: a removal counts although it had not seen an undo', 61, [36, 37, 38, 39]],
  ['X5: a dependent of an unseen erasure is handed back', 187, [23, 30, 32]],
  ['erased file: it is not uploaded again', 34, [2, 8, 12, 13]],
  ['V27: a queued upsert reverses no removal', 42, [4, 5, 8]],
  ['V29: a queued removal is whole or refused', 66, [13, 14, 16]],
  ['V30: a queued write by filter that misses a hidden row is listed', 241, [204, 31, 33]],
  ['V31: a device undoes its queued mutation', 70, [3, 6]],
  ['unseen mistake: an offline edit holds up no undo', 118, [23, 24, 26, 30, 31]],
  ['reaction: a sink holds up no undo', 84, [3, 10]],
  ['M39: a migration loses no conflict', 125, [5, 6, 8, 12, 13]],
  ['W41: the later edit wins although a clock was set', 54, [1, 2, 3, 5, 6, 7, 12]],
  ['W8: an offline removal spares a dependent that its device never loaded', 109, [202, 203, 204, 205, 206, 207]],
  ['W1: an edit spares what came after the answer that showed its row', 818, [201, 202, 203, 204, 206, 207, 208]],
  ['V140: a shared mutation whose shown effect is lost is listed', 523, [201, 209, 210, 211, 212, 213, 214]],
  ['V30: a queued update by filter goes on without a removed row', 895, [10, 11, 13]],
  ['one key: a mutation from memory is committed once although its answer is lost', 117, [301, 302, 303, 304]],
  ['withdrawal: a mutation that fails during a hang is never committed', 641, [301, 302, 303, 304, 310]],
  ['overtaking: a stored edit conflicts with a later one from memory', 1922, [301, 302, 303, 304, 305, 306, 314]],
  ['bypass: watches are current while the storage hangs', 1952, [301, 303, 305]],
  ['recovery: the device answers again once its storage has healed', 1952, [301, 303, 305, 308, 309]],
  ['A1: a hidden value reaches no device', 1, [402]],
  ['A40: an undefined value reaches no device', 1, [402]],
  ['removed field: devices lose its values', 4, [403]],
  ['H7: a value that was edited out reaches no other user', 1, [401, 402]],
])('%s, in seed %i', async (_, seed, numbers) => {
  const schedule = drawSchedule(seed);
  const steps = schedule.steps.filter(({ number }) => numbers.includes(number));

  const { faults } = await runSchedule({ ...schedule, steps });

  expect(steps).toHaveLength(numbers.length);
  expect(faults).toEqual([]);
});
