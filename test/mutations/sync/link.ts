/** Mutations of two tables: the states of the link to the site, and the stages of a waiting transaction. */
import { inFile, type Mutation } from '../mutation.ts';

export const ofLink: readonly Mutation[] = [
  ...inFile('replica/sync/link.ts', [
    {
      rule: 'link',
      what: 'a lost connection leaves the link attached',
      find: "connectionLost: ['starting', 'cutOff', 'cutOff'",
      replacement: "connectionLost: ['starting', 'attached', 'cutOff'",
    },
    {
      rule: 'link',
      what: 'a failed append leaves the link attached',
      find: "appendFailed: ['starting', 'cutOff', 'cutOff'",
      replacement: "appendFailed: ['starting', 'attached', 'cutOff'",
    },
    {
      rule: 'P10',
      what: 'a successful read attaches the link without an append',
      find: "logRead: ['starting', 'attached', 'trying'",
      replacement: "logRead: ['starting', 'attached', 'attached'",
    },
    {
      rule: 'P10',
      what: 'an append that was sent before the cut attaches the link',
      find: "appendTaken: ['starting', 'attached', 'cutOff'",
      replacement: "appendTaken: ['starting', 'attached', 'attached'",
    },
    {
      rule: 'link',
      what: 'an entry that decodes again attaches the link at once',
      find: "'trying', 'cutOff', 'rejoining', 'stopped', 'closed'],\n  logReplaced",
      replacement: "'trying', 'attached', 'rejoining', 'stopped', 'closed'],\n  logReplaced",
    },
    {
      rule: 'link',
      what: 'a replaced log is still followed while an entry is blocked',
      find: "'rejoining', 'rejoining', 'rejoining', 'rejoining', 'rejoining', 'stopped', 'closed'",
      replacement: "'rejoining', 'rejoining', 'rejoining', 'blocked', 'rejoining', 'stopped', 'closed'",
    },
    {
      rule: 'link',
      what: 'a stopped replica does not rejoin',
      find: "'cutOff', 'cutOff', 'cutOff', 'closed'],\n  noWayFound",
      replacement: "'cutOff', 'cutOff', 'stopped', 'closed'],\n  noWayFound",
    },
    {
      rule: 'link',
      what: 'a closed replica can be opened',
      find: "opened: ['attached', 'attached', 'cutOff', 'trying', 'blocked', 'rejoining', 'stopped', 'closed'],",
      replacement:
        "opened: ['attached', 'attached', 'cutOff', 'trying', 'blocked', 'rejoining', 'stopped', 'attached'],",
    },
    {
      rule: 'link',
      what: 'appends are sent while the link is cut off',
      find: "return this.kind === 'attached' || this.kind === 'trying';",
      replacement: "return this.kind === 'attached' || this.kind === 'trying' || this.kind === 'cutOff';",
    },
    {
      rule: 'link',
      what: 'the log is not followed while an entry is blocked',
      find: " || this.kind === 'cutOff' || this.kind === 'blocked';",
      replacement: " || this.kind === 'cutOff';",
    },
    {
      rule: 'link',
      what: 'a rejoining replica counts as being in the log',
      find: "return this.kind !== 'rejoining' && this.kind !== 'stopped';",
      replacement: "return this.kind !== 'stopped';",
    },
    {
      rule: 'link',
      what: 'any problem replaces the present one',
      find: "if ('problem' in event && event.kind === problemSetBy[kind])",
      replacement: "if ('problem' in event)",
    },
    {
      rule: 'link',
      what: 'watchers of the status are not notified of another problem',
      find: 'const isChanged = kind !== before || this.problem !== problem;',
      replacement: 'const isChanged = kind !== before;',
    },
  ]),
  ...inFile('replica/sync/outbox/waiting.ts', [
    {
      rule: 'outbox',
      what: 'a transaction that may be in the log is refused',
      find: "refused: ['gone', 'never', 'unknown'",
      replacement: "refused: ['gone', 'never', 'gone'",
    },
    {
      rule: 'outbox',
      what: 'a transaction with a lost outcome counts as not sent',
      find: "outcomeLost: ['never', 'uncertain'",
      replacement: "outcomeLost: ['never', 'unsent'",
    },
    {
      rule: 'outbox',
      what: 'a transaction that the log refused counts as sent',
      find: "notTaken: ['never', 'unsent'",
      replacement: "notTaken: ['never', 'uncertain'",
    },
    {
      rule: 'outbox',
      what: 'a transaction with a lost outcome counts as not sent after another append is refused',
      find: "notTaken: ['never', 'unsent', 'uncertain'",
      replacement: "notTaken: ['never', 'unsent', 'unsent'",
    },
    {
      rule: 'journal',
      what: 'a transaction that a new history may lack stays visible',
      find: "hidden: ['never', 'never', 'never', 'never', 'hidden'",
      replacement: "hidden: ['never', 'never', 'never', 'never', 'journaled'",
    },
    {
      rule: 'outbox',
      what: 'an impossible event of a transaction is ignored',
      find: "invariant(next !== undefined && next !== 'never',",
      replacement: "if (next === undefined || next === 'never') return stage;\n  invariant(true,",
    },
    {
      rule: 'outbox',
      what: 'a client whose outcome is unknown is answered again',
      find: "stage === 'unknown' || stage === 'journaled'",
      replacement: "stage === 'journaled'",
    },
  ]),
];
