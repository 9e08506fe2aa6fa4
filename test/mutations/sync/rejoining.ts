/** Mutations of starting, rejoining and healing. */
import { inFile, type Mutation } from '../mutation.ts';

export const ofRejoining: readonly Mutation[] = [
  ...inFile('replica/sync/healing/rejoin.ts', [
    {
      rule: 'reload',
      what: 'the log is still followed while a state is loaded',
      find: '    this.#options.host.pause(',
      replacement: '    void (',
    },
    {
      rule: 'election',
      what: 'a replica heals before others could announce that they may',
      find: 'round < heartbeatsToNotice || !isTurn',
      replacement: '!isTurn',
    },
    {
      rule: 'election',
      what: 'a replica heals although there is a better candidate',
      find: 'const isTurn = isFurthest(peers.ownCandidate, peers.healers()) ||',
      replacement: 'const isTurn = true ||',
    },
    {
      rule: 'election',
      what: 'a replica waits for ever for a better candidate',
      find: ' || round > heartbeatsToNotice + heartbeatsToHeal',
      replacement: '',
    },
    {
      rule: 'election',
      what: 'the heartbeat does not announce that a replica may heal',
      find: "    this.mayHeal = decision === 'heal';\n",
      replacement: '',
    },
    {
      rule: 'election',
      what: 'the heartbeat still announces that a replica may heal after it has rejoined',
      find: '    this.mayHeal = false;\n',
      replacement: '',
    },
    {
      rule: 'P44',
      what: 'a replica stops although the log continues at its head',
      find: "if (next === 'follows' || next === 'undecodable') {",
      replacement: "if (next === 'undecodable') {",
    },
    {
      rule: 'P44',
      what: 'a replica gives up if there is nothing to load or heal',
      find: '    host.stopped(problem);\n    return false;\n  }\n\n  async #sharedBeginning',
      replacement: '    host.stopped(problem);\n    return true;\n  }\n\n  async #sharedBeginning',
    },
    {
      rule: 'reload',
      what: 'documents that only the former state had stay visible',
      find: '  for (const key of before.keys()) if (!after.state(...key)) yield key;\n',
      replacement: '',
    },
    {
      rule: 'reload',
      what: 'documents that both states have count as equal, whatever they show',
      find: '    if (!isSame) changed.push([collection, id]);',
      replacement: '    if (!one || !other) changed.push([collection, id]);',
    },
    {
      rule: 'rejoin',
      what: 'a closed replica continues to retry',
      find: 'for (let round = 0; !signal.aborted; round += 1)',
      replacement: 'for (let round = 0; ; round += 1)',
    },
    {
      rule: 'rejoin',
      what: 'a replica gives up if the site cannot be reached',
      find: '        if (await attempt(round)) return;\n      } catch (error) {\n',
      replacement:
        '        if (await attempt(round)) return;\n      } catch (error) {\n        if (error instanceof LogUnavailableError) return;\n',
    },
    {
      rule: 'repair',
      what: 'a snapshot that ends before the entry that does not decode is loaded',
      find: 'if (begin?.log !== head.log || begin.position <= head.position) {',
      replacement: 'if (begin?.log !== head.log) {',
    },
  ]),
  ...inFile('replica/sync/healing/heal.ts', [
    {
      rule: 'election',
      what: 'a replica heals without the lease',
      find: "  if (!(await snapshots.takeLease('heal', lease, leaseMilliseconds))) return 'not now';\n",
      replacement: "  await snapshots.takeLease('heal', lease, leaseMilliseconds);\n",
    },
    {
      rule: 'election',
      what: 'the leases are not released',
      find: "    for (const kind of ['snapshot', 'heal'] as const)\n      await snapshots.releaseLease",
      replacement: "    for (const kind of [] as ('snapshot' | 'heal')[])\n      await snapshots.releaseLease",
    },
    {
      rule: 'P47',
      what: 'the entries of the current log are not appended to the new one',
      find: 'while (this.#there) {',
      replacement: 'while (false) {',
    },
    {
      rule: 'closed logs',
      what: 'the new log does not say that it grew from another',
      find: 'const log = newGrownLogId(parts.random);',
      replacement: "const log = newGrownLogId(parts.random).replace('-grown', '');",
    },
  ]),
  ...inFile('replica/sync/snapshots/write-chunks.ts', [
    {
      rule: 'deletion',
      what: 'the new generation is not listed',
      find: 'const listed = await snapshots.list(',
      replacement: 'const listed = ((..._: unknown[]) => [])(',
    },
  ]),
  ...inFile('replica/sync/start/start.ts', [
    {
      rule: 'start',
      what: 'a log is created although a peer knows one',
      find: 'if (options.peers.anyKnowsLog)',
      replacement: 'if (false)',
    },
    {
      rule: 'start',
      what: 'a log is created at once',
      find: 'whyNoNewLog(options, waited >= heartbeats)',
      replacement: 'whyNoNewLog(options, true)',
    },
    {
      rule: 'start',
      what: 'a journal that knows a log makes no difference',
      find: 'heartbeatsWithoutLog[journalHoldsAny ? 1 : 0]',
      replacement: 'heartbeatsWithoutLog[0]',
    },
    {
      rule: 'P41',
      what: 'a transaction that the log skipped is appended again',
      find: '    if (prefix.wentOnWithout(origin, number)) {\n      late.push(transaction);\n      continue;\n    }\n',
      replacement: '',
    },
    {
      rule: 'start',
      what: 'a transaction that came back is appended again',
      find: 'if (number <= (prefix.origins.get(origin) ?? 0)) {',
      replacement: 'if (number < (prefix.origins.get(origin) ?? 0)) {',
    },
    {
      rule: 'start',
      what: 'a journal with bytes of another transaction is accepted',
      find: 'if (delta.origin !== origin || delta.number !== number)',
      replacement: 'if (delta.origin !== origin)',
    },
    {
      rule: 'origins',
      what: 'an origin is continued although the log refuses the claim',
      find: '    if (claimed) return { origin: clean.origin, secret };\n',
      replacement: '    return { origin: clean.origin, secret };\n',
    },
    {
      rule: 'origins',
      what: 'an origin is continued under another name',
      find: 'if (clean?.origin.slice(0, -originSuffixCharacters) === name) {',
      replacement: 'if (clean !== undefined) {',
    },
    {
      rule: 'origins',
      what: 'the clean mark is used up while the site does not answer',
      find: '  if (!isReached) return { origin: fresh, secret };\n  const clean = await journal?.takeCleanMark();\n',
      replacement:
        '  const clean = await journal?.takeCleanMark();\n  if (!isReached) return { origin: fresh, secret };\n',
    },
  ]),
];
