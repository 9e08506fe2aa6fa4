/** Mutations of shown values, writes and clocks. */
import { inFile, type Mutation } from '../mutation.ts';

export const ofShown: readonly Mutation[] = [
  ...inFile('replica/crdt/node.ts', [
    {
      rule: 'shown type',
      what: 'a counter is shown before a map',
      find: "if (mapIsReal(map)) return 'MAP';\n    return counterIsReal(counter) ? 'COUNTER' : 'REGISTER';",
      replacement: "if (counterIsReal(counter)) return 'COUNTER';\n    return mapIsReal(map) ? 'MAP' : 'REGISTER';",
    },
    {
      rule: 'shown type',
      what: 'a register is shown before a counter',
      find: "return counterIsReal(counter) ? 'COUNTER' : 'REGISTER';",
      replacement: "return registersAreReal(registers) ? 'REGISTER' : 'COUNTER';",
    },
    {
      rule: 'counter value',
      what: 'a hidden counter is live',
      find: 'counter !== undefined && counter.presence.length > 0;',
      replacement: 'counter !== undefined;',
    },
    {
      rule: 'M15',
      what: 'default data is shown beside real data of another type',
      find: 'if (livenessOf(node) === 3) {',
      replacement: 'if (livenessOf(node) > 3) {',
    },
    {
      rule: 'M15',
      what: 'a default map counts as default data even with real data below it',
      find: 'map.isUsual || map.realChildren > 0 || (map',
      replacement: 'map.isUsual || (map',
    },
    {
      rule: 'M13',
      what: 'empty maps remain after a removal',
      find: 'const keptMap = map && (map.hasPresence || map.size > 0) ? map : undefined;',
      replacement: 'const keptMap = map;',
    },
  ]),
  ...inFile('replica/crdt/document.ts', [
    {
      rule: 'conflicts',
      what: 'equal values are in conflict',
      find: 'if (values.some((other) => equalValues(other, value))) continue;',
      replacement: '',
    },
    {
      rule: 'conflicts',
      what: 'losing siblings are not listed',
      find: 'Math.min(registers.length, 2) > 1',
      replacement: 'Math.min(registers.length, 1) > 1',
    },
    {
      rule: 'conflicts',
      what: 'the shown value is not listed first',
      find: 'return [...variants.filter(({ type }) => type === shown), ...variants.filter(({ type }) => type !== shown)];',
      replacement: 'return variants;',
    },
    {
      rule: 'M13',
      what: 'a document exists if it has only hidden values',
      find: 'return state !== undefined && isLive(state.root);',
      replacement: 'return state !== undefined;',
    },
    {
      rule: 'updatedAt',
      what: 'hidden bases set the time of a document',
      find: 'if (counterIsLive(counter)) stampsInCounter(counter, found);',
      replacement: 'if (counter) stampsInCounter(counter, found);',
    },
  ]),
  ...inFile('replica/crdt/writes.ts', [
    {
      rule: 'M8',
      what: '`assign` resets the counter that it hides',
      find: 'floorsOf(node, path, false)',
      replacement: 'floorsOf(node, path, true)',
    },
    {
      rule: 'M8',
      what: '`remove` does not reset the counter at the node',
      find: 'floorsOf(node, path, true)',
      replacement: 'floorsOf(node, path, false)',
    },
    {
      rule: 'ancestors',
      what: 'a write below null is refused',
      find: '(shownValue(node) ?? null) !== null',
      replacement: 'shownValue(node) !== undefined',
    },
    {
      rule: 'set',
      what: '`set` of a map merges into the existing value',
      find: "this.#clear(path, node, 'map');\n      this.#upsertObject",
      replacement: 'this.#upsertObject',
    },
    {
      rule: 'upsert',
      what: 'an upsert of an empty object over a map writes nothing',
      find: 'if (!isMap || keys.length === 0) this.#apply',
      replacement: 'if (!isMap) this.#apply',
    },
    {
      rule: 'upsert',
      what: 'INSERT_IF_ABSENT writes to an existing document',
      find: "if ((isDefault || strategy === 'INSERT_IF_ABSENT') && !isAbsent) return;",
      replacement: 'if (isDefault && !isAbsent) return;',
    },
    {
      rule: 'upsert',
      what: 'an upsert of a document that was read turns its counters into numbers',
      find: "if (type === 'COUNTER') {",
      replacement: 'if (path.length === 0) {',
    },
    {
      rule: 'upsert',
      what: 'a defined counter begins as a number',
      find: 'if (type === undefined && options.isCounter(path)) this.#makeCounter(path, value, options.isDefault);',
      replacement: 'if (path.length === 0) this.#makeCounter(path, value, options.isDefault);',
    },
    {
      rule: 'writes',
      what: 'a hidden counter comes back with the number as an additional base',
      find: 'const isHidden = node?.counter !== undefined && !counterIsLive(node.counter);',
      replacement: 'const isHidden = false;',
    },
    {
      rule: 'writes',
      what: 'every increment creates a cell, with the totals of the previous one',
      find: 'birth: count.birth,',
      replacement: 'birth: number,',
    },
  ]),
  ...inFile('replica/crdt/write-checks.ts', [
    {
      rule: 'paths',
      what: '_id can be written',
      find: "if (path[0] === '_id') throw new IdImmutableError(argument);",
      replacement: '',
    },
  ]),
  ...inFile('replica/crdt/clock.ts', [
    {
      rule: 'clock',
      what: 'the clock goes back with the machine',
      find: 'Math.max(this.last + 1, this.#now() * counterRange)',
      replacement: 'this.#now() * counterRange',
    },
    {
      rule: 'clock',
      what: 'a remote clock that is far ahead advances this one',
      find: 'if (millisecondsOf(time) > this.#now() + this.#maximumDriftMilliseconds) return false;',
      replacement: '',
    },
  ]),
];
