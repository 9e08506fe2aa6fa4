/** Mutations of causal contexts, of dropped entries, and of the choice of the latest one. */
import { inFile, type Mutation } from '../mutation.ts';

export const ofEntries: readonly Mutation[] = [
  ...inFile('replica/crdt/version.ts', [
    {
      rule: 'M1',
      what: 'the position of the context is not covered',
      find: 'return dot.position <= context.position',
      replacement: 'return dot.position < context.position',
    },
    {
      rule: 'M1',
      what: 'positions of the log are not covered at all',
      find: 'if (dot.log === context.log) return dot.position <= context.position;',
      replacement: '',
    },
    {
      rule: 'M1',
      what: 'the number that a context names for an origin is not covered',
      find: 'number <= seen',
      replacement: 'number < seen',
    },
    {
      rule: 'M1',
      what: 'a transaction does not cover its own dot',
      find: 'number <= context.numberBefore || number === own.number',
      replacement: 'number <= context.numberBefore',
    },
    {
      rule: 'M1',
      what: 'a transaction does not cover the previous one of its origin',
      find: 'number <= context.numberBefore || number === own.number',
      replacement: 'number === own.number',
    },
    {
      rule: 'M1',
      what: 'dots of a closed log are not covered',
      find: 'return closedAt !== undefined && dot.position <= closedAt;',
      replacement: 'return false;',
    },
    {
      rule: 'M1',
      what: 'all dots of a closed log are covered',
      find: 'return closedAt !== undefined && dot.position <= closedAt;',
      replacement: 'return closedAt !== undefined;',
    },
    {
      rule: 'M1',
      what: 'a dot that is in no log is covered',
      find: 'if (dot.log === undefined) return false;',
      replacement: 'if (dot.log === undefined) return true;',
    },
  ]),
  ...inFile('replica/crdt/stamp.ts', [
    {
      rule: 'M2',
      what: 'presence that the writer had seen is not dropped',
      find: 'return stamps.some((stamp) => writer.covers(stamp)) ? stamps.filter((stamp) => !writer.covers(stamp)) : stamps;',
      replacement: 'return stamps;',
    },
    {
      rule: 'M2',
      what: 'entries that the writer had not seen are dropped, too',
      find: '? entries.filter(({ stamp }) => !writer.covers(stamp))',
      replacement: '? []',
    },
    {
      rule: 'siblings',
      what: 'the earliest sibling is shown',
      find: 'if (a.timeBelow !== b.timeBelow) return b.timeBelow - a.timeBelow;',
      replacement: 'if (a.timeBelow !== b.timeBelow) return a.timeBelow - b.timeBelow;',
    },
    {
      rule: 'siblings',
      what: 'of siblings with equal times, the lowest origin is shown',
      find: 'return source.origin < b.source.origin ? 1 : -1;',
      replacement: 'return source.origin < b.source.origin ? -1 : 1;',
    },
    {
      rule: 'siblings',
      what: 'of siblings with equal times and origins, the lowest number is shown',
      find: 'return b.number - a.number;',
      replacement: 'return a.number - b.number;',
    },
    {
      rule: 'siblings',
      what: 'times that are far apart count as equal',
      find: 'if (source.timeAbove !== b.source.timeAbove) return b.source.timeAbove - source.timeAbove;',
      replacement: '',
    },
    {
      rule: 'siblings',
      what: 'siblings are in the order of their arrival',
      find: 'return kept.length === 0 ? [own] : [...kept, own].sort((a, b) => compareStamps(a.stamp, b.stamp));',
      replacement: 'return [...kept, own];',
    },
    {
      rule: 'M15',
      what: 'default data has the time of its transaction',
      find: 'const timeBelow = isDefault ? 0 : time - timeAbove * timeRange;',
      replacement: 'const timeBelow = time - timeAbove * timeRange;',
    },
  ]),
  ...inFile('replica/crdt/map.ts', [
    {
      rule: 'M15',
      what: 'default data counts as real data',
      find: 'this.#defaultStamp ??= this.#make(true);',
      replacement: 'this.#defaultStamp ??= this.#make(false);',
    },
    {
      rule: 'remove',
      what: '`remove` drops registers that its writer had not seen',
      find: 'if (node instanceof RegisterNode) return writer.covers(node.stamp) ? undefined : node;',
      replacement: 'if (node instanceof RegisterNode) return undefined;',
    },
    {
      rule: 'remove',
      what: '`remove` keeps registers that its writer had seen, if there are siblings',
      find: 'const registers = node.registers.filter(({ stamp }) => !writer.covers(stamp));',
      replacement: 'const { registers } = node;',
    },
    {
      rule: 'remove',
      what: '`remove` keeps bases',
      find: 'bases: former.bases.filter(({ stamp }) => !writer.covers(stamp)),',
      replacement: 'bases: former.bases,',
    },
    {
      rule: 'remove',
      what: '`remove` leaves counters visible',
      find: 'presence: dropStamps(former.presence, writer),',
      replacement: 'presence: former.presence,',
    },
    {
      rule: 'remove',
      what: '`remove` drops counts that its writer had not seen',
      find: 'cells: resetSeen(former.cells, writer),',
      replacement: 'cells: [],',
    },
    {
      rule: 'remove',
      what: '`remove` keeps maps',
      find: 'const presence = dropStamps(map.presence, this.writer);',
      replacement: 'const { presence } = map;',
    },
  ]),
  ...inFile('replica/crdt/map-node.ts', [
    {
      rule: 'assign',
      what: 'the fast path of `assign` drops a register that its writer had not seen',
      find: 'return !stamp.isDefault && writer.covers(stamp) ? index : -1;',
      replacement: 'return stamp.isDefault ? -1 : index;',
    },
    {
      rule: 'M15',
      what: 'a real register that replaces default data still counts as default data',
      find: 'return !stamp.isDefault && writer.covers(stamp) ? index : -1;',
      replacement: 'return writer.covers(stamp) ? index : -1;',
    },
  ]),
];
