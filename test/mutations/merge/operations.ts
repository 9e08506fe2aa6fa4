/** Mutations of wire operations and counters. */
import { inFile, type Mutation } from '../mutation.ts';

export const ofOperations: readonly Mutation[] = [
  ...inFile('replica/crdt/apply.ts', [
    {
      rule: 'assign',
      what: '`assign` drops nothing below the node',
      find: 'own), edit.dropMap(node.map), hideCounter(node, edit)',
      replacement: 'own), node.map, hideCounter(node, edit)',
    },
    {
      rule: 'assign',
      what: '`assign` leaves the counter visible',
      find: 'edit.dropMap(node.map), hideCounter(node, edit)',
      replacement: 'edit.dropMap(node.map), node.counter',
    },
    {
      rule: 'assign',
      what: '`assign` drops the hidden base and cells',
      find: 'edit.dropMap(node.map), hideCounter(node, edit)',
      replacement: 'edit.dropMap(node.map), undefined',
    },
    {
      rule: 'assign',
      what: '`assign` drops siblings that its writer had not seen',
      find: 'nodeOf(replaceEntries(node.registers, edit.writer, own), edit.dropMap',
      replacement: 'nodeOf([own], edit.dropMap',
    },
    {
      rule: 'assign',
      what: '`assign` drops a single register that its writer had not seen',
      find: 'if (node === emptyNode || (node instanceof RegisterNode && edit.writer.covers(node.stamp))) return own;',
      replacement: 'if (node === emptyNode || node instanceof RegisterNode) return own;',
    },
    {
      rule: 'makeMap',
      what: '`makeMap` keeps registers that its writer had seen',
      find: 'const registers = dropEntries(node.registers, edit.writer);',
      replacement: 'const { registers } = node;',
    },
    {
      rule: 'makeMap',
      what: '`makeMap` drops presence that its writer had not seen',
      find: 'replaceStamps(node.map?.presence ?? [], edit.writer, edit.stamp(isDefault))',
      replacement: '[edit.stamp(isDefault)]',
    },
    {
      rule: 'makeMap',
      what: '`makeMap` leaves a counter visible that its writer had seen',
      find: 'edit.withPresence(node.map, presence), hideCounter(node, edit)',
      replacement: 'edit.withPresence(node.map, presence), node.counter',
    },
    {
      rule: 'makeCounter',
      what: '`makeCounter` keeps registers that its writer had seen',
      find: 'return nodeOf(dropEntries(node.registers, edit.writer), node.map, {',
      replacement: 'return nodeOf(node.registers, node.map, {',
    },
    {
      rule: 'makeCounter',
      what: '`makeCounter` keeps a base that its writer had seen',
      find: 'replaceEntries(bases, edit.writer, { stamp, value: base })',
      replacement: '(bases.length > 0 ? bases : [{ stamp, value: base }])',
    },
    {
      rule: 'makeCounter',
      what: '`makeCounter` drops a base that its writer had not seen',
      find: 'replaceEntries(bases, edit.writer, { stamp, value: base })',
      replacement: '[{ stamp, value: base }]',
    },
    {
      rule: 'makeCounter',
      what: '`makeCounter` without a base drops the hidden base',
      find: 'bases: base === undefined ? bases :',
      replacement: 'bases: base === undefined ? [] :',
    },
    {
      rule: 'increment',
      what: '`increment` adds no presence of its own beside another',
      find: 'presence: replaceStamps(presence, edit.writer, edit.stamp(isDefault)),',
      replacement: 'presence: presence.length > 0 ? presence : [edit.stamp(isDefault)],',
    },
    {
      rule: 'increment',
      what: 'a further increment drops presence that its writer had not seen',
      find: 'isOwn && edit.writer.covers(node) &&',
      replacement: 'isOwn &&',
    },
    {
      rule: 'M8',
      what: 'floors are not raised',
      find: 'return operation.floors.length === 0 ? changed : raise(changed, operation.floors, edit);',
      replacement: 'return changed;',
    },
  ]),
  ...inFile('replica/crdt/counter.ts', [
    {
      rule: 'increment',
      what: 'a cell that comes back counts the removed amount again',
      find: 'upFloor: before.up, downFloor: before.down };',
      replacement: 'upFloor: 0, downFloor: 0 };',
    },
    {
      rule: 'increment',
      what: 'a cell takes the latest total instead of the maximum',
      find: 'up: Math.max(from.up, after.up),',
      replacement: 'up: after.up,',
    },
    {
      rule: 'M8',
      what: 'a reset whose writer had seen less lowers the floor',
      find: 'upFloor: Math.min(Math.max(cell.upFloor, seen.up), cell.up),',
      replacement: 'upFloor: Math.min(seen.up, cell.up),',
    },
    {
      rule: 'M8',
      what: 'decrements are not reset',
      find: 'downFloor: Math.min(Math.max(cell.downFloor, seen.down), cell.down),',
      replacement: '',
    },
    {
      rule: 'M8',
      what: 'a reset exceeds the count',
      find: 'upFloor: Math.min(Math.max(cell.upFloor, seen.up), cell.up),',
      replacement: 'upFloor: Math.max(cell.upFloor, seen.up),',
    },
    {
      rule: 'M8',
      what: 'a spent cell is not dropped',
      find: 'return isSpent(cell) ? [] : [cell];',
      replacement: 'return [cell];',
    },
    {
      rule: 'counter value',
      what: 'cells are summed from the highest origin down',
      find: 'if (a.origin !== b.origin) return a.origin < b.origin ? -1 : 1;',
      replacement: 'if (a.origin !== b.origin) return a.origin < b.origin ? 1 : -1;',
    },
    {
      rule: 'counter value',
      what: 'births are ordered as text',
      find: 'return a.birth - b.birth;',
      replacement: 'return a.birth === b.birth ? 0 : String(a.birth) < String(b.birth) ? -1 : 1;',
    },
    {
      rule: 'counter value',
      what: 'a counter becomes infinite',
      find: 'Math.min(Math.max(value, -Number.MAX_VALUE), Number.MAX_VALUE);',
      replacement: 'value;',
    },
    {
      rule: 'counter value',
      what: 'the oldest base counts',
      find: 'bases[0]?.value',
      replacement: 'bases.at(-1)?.value',
    },
  ]),
  ...inFile('replica/crdt/counting.ts', [
    {
      rule: 'writes',
      what: 'an origin increments its oldest cell',
      find: 'admitting.findLast((one) => holdsExactly',
      replacement: 'admitting.find((one) => holdsExactly',
    },
  ]),
  ...inFile('replica/crdt/tree.ts', [
    {
      rule: 'increment',
      what: 'a counter whose only cell comes back counts the removed amount again',
      find: 'upFloor: before.up,\n      downFloor: before.down,',
      replacement: 'upFloor: 0,\n      downFloor: 0,',
    },
    {
      rule: 'increment',
      what: 'an increment of a counter’s only cell loses its floors',
      find: 'up: Math.max(this.up, up),\n      down: Math.max(this.down, down),\n      upFloor,\n      downFloor,',
      replacement:
        'up: Math.max(this.up, up),\n      down: Math.max(this.down, down),\n      upFloor: 0,\n      downFloor: 0,',
    },
  ]),
];
