/** Mutations of what keeps void and skipped transactions from counting. */
import { inFile, type Mutation } from '../mutation.ts';

export const ofVoided: readonly Mutation[] = [
  ...inFile('replica/crdt/counter.ts', [
    {
      rule: 'M26',
      what: 'a void increment counts',
      find: 'replaceCell(cells, voidUpTo(here, after))',
      replacement: 'replaceCell(cells, { ...here, up: after.up, down: after.down })',
    },
    {
      rule: 'M26',
      what: 'a reset leaves the cells that a void reset had dropped for its writer',
      find: 'if (writer.covers(seen.stamp)) kept',
      replacement: 'if (false) kept',
    },
    {
      rule: 'M26',
      what: 'a void reset takes effect with a reset whose writer had not seen it',
      find: 'if (writer.covers(seen.stamp)) kept',
      replacement: 'if (true) kept',
    },
    {
      rule: 'M28',
      what: 'an increment brings back the amount of a skipped one',
      find: '? voidUpTo(here, before)',
      replacement: '? here',
    },
    {
      rule: 'M26',
      what: 'a void decrement counts',
      find: ', amountIn(voided.down));',
      replacement: ');',
    },
  ]),
  ...inFile('replica/crdt/apply.ts', [
    {
      rule: 'M28',
      what: 'an increment of a counter’s only cell brings back the amount of a skipped one',
      find: ' && hasReached(node, before))',
      replacement: ')',
    },
  ]),
  ...inFile('replica/crdt/voided.ts', [
    {
      rule: 'M26',
      what: 'a void decrement counts for a minimum',
      find: 'sumOf(up) - sumOf(down)',
      replacement: 'sumOf(up)',
    },
    {
      rule: 'M26',
      what: 'a cell forgets its oldest void amount at the limit',
      find: 'Math.min(first.amount + second.amount, span)',
      replacement: 'second.amount',
    },
    {
      rule: 'M28',
      what: 'a skipped decrement goes unnoticed',
      find: 'cell.up >= up && cell.down >= down',
      replacement: 'cell.up >= up',
    },
  ]),
];
