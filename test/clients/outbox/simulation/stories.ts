/** Schedules that chance seldom finds. With `storySeed`, the browser has Web Locks, and tab 0 leads RxDB. */

import { World } from '../../../world/world.ts';
import type { Schedule, Story } from './schedule.ts';

export const storySeed = 1;

const straggler =
  (table: 'tasks' | 'notes'): Story =>
  async (run) => {
    run.gateway.pushDelays.push(50_000);
    run.gateway.troubleByTarget.set(table, 'INTERNAL_SERVER_ERROR');
    run.edit(run.tab(0), 'add', table);
    await run.pass(300);
    await run.reload(run.tab(0), false);
    run.edit(run.tab(1), 'add', table);
    await run.pass(40_000);
    run.gateway.troubleByTarget.clear();
    await run.pass(15_000);
  };

/** This browser lacks Web Locks, so RxDB takes seconds to elect a leader. */
export const seedWithoutLocks = 12;

export const lostPlaceholder: Story = async (run) => {
  run.setFaults('quota', 'cut');
  run.edit(run.tab(0), 'insert', 'notes');
  await run.pass(300);
  await run.reload(run.tab(0), true);
  await run.reload(run.tab(1), true);
  run.setFaults();
  await World.present.until(() => run.tab(0).app.notes.rows().length > 0);
  run.edit(run.tab(0), 'insert', 'tasks', 'ann-notes-0');
};

export const stories = {
  'a TanStack DB request arrives after its repetition has met a fault': straggler('tasks'),
  'an RxDB request arrives after its repetition has met a fault': straggler('notes'),
  async 'the leader sends a row that needs one which the other tab cannot store'(run: Schedule) {
    run.setFaults('quota');
    run.gateway.pushDelays.push(1_000);
    run.edit(run.tab(1), 'insert', 'tasks');
    run.edit(run.tab(1), 'insert', 'notes', 'ann-tasks-0');
    await run.pass(3_000);
  },
  async 'a page is left with a refusal and an edit that it cannot store'(run: Schedule) {
    run.setFaults('quota');
    run.edit(run.tab(0), 'add', 'tasks', 'ann-tasks-locked');
    await run.pass(500);
    run.edit(run.tab(0), 'add', 'tasks');
    await run.reload(run.tab(0), false);
  },
  async 'a page is killed with edits that it can neither store nor send'(run: Schedule) {
    run.setFaults('quota', 'cut');
    run.edit(run.tab(0), 'add', 'tasks');
    run.edit(run.tab(0), 'type', 'tasks');
    await run.pass(500);
    await run.reload(run.tab(1), false);
    await run.pass(500);
    await run.reload(run.tab(0), true);
  },
  async 'the storage recovers after the last change'(run: Schedule) {
    run.setFaults('quota');
    run.edit(run.tab(0), 'type', 'tasks');
    await run.pass(1_000);
  },
  async 'a row overtakes the row that it needs, and the user changes'(run: Schedule) {
    run.gateway.troubleByTarget.set('notes', 'STORE_UNAVAILABLE');
    run.edit(run.tab(0), 'insert', 'notes');
    await run.pass(100);
    run.edit(run.tab(0), 'insert', 'tasks', 'ann-notes-0');
    await run.pass(3_000);
    run.edit(run.tab(0), 'add', 'tasks');
    run.changeUser();
    await run.pass(3_000);
  },
  async 'the user types into a page, and leaves before it has read its storage'(run: Schedule) {
    await run.reload(run.tab(0), false);
    run.edit(run.tab(0), 'type', 'tasks');
    await run.reload(run.tab(0), false);
  },
  async 'a row overtakes the row that it needs, which is of the same millisecond'(run: Schedule) {
    run.gateway.troubleByTarget.set('ann-notes-0', 'INTERNAL_SERVER_ERROR');
    run.edit(run.tab(0), 'insert', 'notes');
    run.edit(run.tab(1), 'insert', 'notes', 'ann-notes-0');
    await run.pass(5_000);
  },
} satisfies Record<string, Story>;
