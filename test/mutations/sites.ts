/** Mutations of linked sites: each leaves out one part of a guarantee. */
import { inFile, type Mutation } from './mutation.ts';

export const ofSites: readonly Mutation[] = [
  ...inFile('replica/crdt/writers.ts', [
    {
      rule: 'S3',
      what: 'a write does not cover the dots that it observed',
      find: 'return observed !== undefined && dot.number <= (observed.get(dot.origin) ?? 0);',
      replacement: 'return false;',
    },
  ]),
  ...inFile('replica/sites/effects.ts', [
    {
      rule: 'backlog',
      what: 'a record names a number before it that the backlog lacks',
      find: "contextAfter(records.number('previous', origin))",
      replacement: 'contextAfter(delta.context.numberBefore)',
    },
    {
      rule: 'backlog',
      what: 'a confirmed write that enters the log again is applied again',
      find: '...(isKnown && { replacing: { has, stateOf: (_, before) => before } }),',
      replacement: '',
    },
    {
      rule: 'S12',
      what: 'a refresh does not replay the unconfirmed writes',
      find: 'if (record === undefined || !isOpen(record)) continue;',
      replacement: 'continue;',
    },
    {
      rule: 'S12',
      what: 'a refresh counts although another came first',
      find: 'refresh.after !== records.revision || ',
      replacement: '',
    },
  ]),
  ...inFile('replica/sites/spoke/dropping.ts', [
    {
      rule: 'backlog',
      what: 'a record is dropped as soon as it is confirmed',
      find: 'isFull ? settled : old',
      replacement: 'settled',
    },
  ]),
  ...inFile('replica/sites/hub/pages.ts', [
    {
      rule: 'S12',
      what: 'each page ends a refresh, although documents are left',
      find: 'this.isFollowed && this.size === 0',
      replacement: 'this.isFollowed',
    },
  ]),
  ...inFile('replica/sites/hub/session.ts', [
    {
      rule: 'S12',
      what: 'a replica of the hub answers before it has read its log',
      find: 'await this.#site.follower.catchUp();',
      replacement: ';',
    },
    {
      rule: 'S10',
      what: 'a cursor is continued whatever its chain hash is',
      find: 'if (this.#positionOf(cursor) === undefined) return undefined;',
      replacement: 'if (cursor.log !== this.#prefix.head.log) return undefined;',
    },
    {
      rule: 'S10',
      what: 'a spoke that comes back is not told what has left its scope',
      find: 'isHeld || ',
      replacement: '',
    },
  ]),
  ...inFile('replica/sites/hub/spokes.ts', [
    {
      rule: 'S10',
      what: 'a connected spoke is not told what leaves its scope',
      find: 'wasIn || ',
      replacement: '',
    },
  ]),
  ...inFile('replica/sites/hub/scope.ts', [
    {
      rule: 'S1',
      what: 'a document outside the filter is sent',
      find: 'this.sent(name, document.state) ??',
      replacement: 'document.state ??',
    },
  ]),
  ...inFile('replica/sites/hub/intake.ts', [
    {
      rule: 'bridge',
      what: 'the hub takes the origins of other sites from a spoke',
      find: ' || spokeOf(origin) !== spoke',
      replacement: '',
    },
    {
      rule: 'S7',
      what: 'the hub takes a write to a document outside the filter',
      find: 'if (reason !== undefined) return reason;',
      replacement: '',
    },
    {
      rule: 'clock',
      what: 'the hub keeps a time that is far ahead',
      find: '? timeAt(now) : delta.time',
      replacement: '? delta.time : delta.time',
    },
  ]),
  ...inFile('replica/sites/spoke/comparison.ts', [
    {
      rule: 'S10',
      what: 'a comparison keeps the documents that the hub does not list',
      find: 'rest === undefined ? [...changed, ...unlisted] : changed',
      replacement: 'changed',
    },
    {
      rule: 'S10',
      what: 'the documents that the hub has not touched count as equal',
      find: 'rest === undefined || rest === digestOfRange(unlisted)',
      replacement: 'true',
    },
    {
      rule: 'large refresh',
      what: 'the pages of a lost connection travel again',
      find: 'this.#stored.set(collection, list);',
      replacement: '',
    },
  ]),
  ...inFile('replica/sites/spoke/owed.ts', [
    {
      rule: 'S12',
      what: 'a refresh lacks the documents of the writes that it confirms',
      find: 'if (has({ collection, id })) continue;',
      replacement: 'continue;',
    },
  ]),
  ...inFile('replica/sites/spoke/bridge.ts', [
    {
      rule: 'S10',
      what: 'a cursor is continued although the scope has changed',
      find: 'cursor?.[3] === welcome.scope && ',
      replacement: '',
    },
    {
      rule: 'rollback',
      what: 'a bridge begins while a replica of the spoke has what its log lost',
      find: 'await this.#awaitRest();',
      replacement: '',
    },
    {
      rule: 'S15',
      what: 'a spoke follows a hub that has lost writes',
      find: 'lower.size === 0 || isRecalled || isLossAccepted()',
      replacement: 'true',
    },
  ]),
  ...inFile('replica/sites/hub/write-rights.ts', [
    {
      rule: 'departures',
      what: 'the hub refuses the edit of a document that has left the scope',
      find: "return past === 'held';",
      replacement: 'return false;',
    },
    {
      rule: 'departures',
      what: 'the edit of a refused creation reaches the document of another spoke',
      find: "? 'barred' : 'held'",
      replacement: "? 'held' : 'held'",
    },
  ]),
  ...inFile('replica/sites/spoke/loss-audit.ts', [
    {
      rule: 'S37',
      what: 'a lost removal comes back without a pause',
      find: 'if (size === 0) return undefined;',
      replacement: 'return undefined;',
    },
  ]),
  ...inFile('replica/sites/spoke/copies.ts', [
    {
      rule: 'recall',
      what: 'the hub removes a document that has only left the scope',
      find: 'audit.provesRemoval(name)',
      replacement: 'true',
    },
  ]),
  ...inFile('replica/sites/spoke/lost-writes.ts', [
    {
      rule: 'S15',
      what: "a spoke follows a hub that has lost the spoke's own older writes",
      find: "[...hub.numbers('seen'), ...own]",
      replacement: "hub.numbers('seen')",
    },
  ]),
];
