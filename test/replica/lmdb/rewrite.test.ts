import { expect, it } from 'vitest';
import { numberKey, numberOfKey } from '../../../replica/lmdb/keys.ts';
import { rewrite } from '../../../replica/lmdb/rewrite.ts';
import { Store, type Write } from '../../../replica/lmdb/store.ts';
import { turns } from '../../../replica/store/machine.ts';
import { temporaryFolder } from '../replicas.ts';

it('a rewritten file has each put and removal that came meanwhile, before or behind the copy', async () => {
  await using folder = await temporaryFolder();
  const store = new Store(folder.path);
  const tables = ['one', 'other'].map((name) => store.table(name));
  const expected = new Map<number, number>();
  let count = 0;
  const change = (): readonly Write[] => {
    const key = (++count * 7_919) % 3_001;
    const value = count % 5 === 0 ? undefined : Buffer.from(`${count}`.padEnd(1_000));
    if (value) expected.set(key, count);
    else expected.delete(key);
    return tables.map((table) => [table, numberKey(key), value]);
  };
  const write = (length: number) => store.inTurn(() => store.commit(Array.from({ length }, change).flat()));
  await write(3_000);

  let isOver = false;
  const rewritten = rewrite(store, turns, new AbortController().signal, () => []).finally(() => {
    isOver = true;
  });
  while (!isOver) await write(20);
  await rewritten;
  await store.close();

  const reopened = new Store(folder.path);
  for (const { name } of tables) {
    const records = [...reopened.table(name).getRange()];
    expect(records.map(({ key, value }) => [numberOfKey(key), Number(value)])).toEqual(
      [...expected].sort(([a], [b]) => a - b),
    );
  }
  await reopened.close();
});
