/** Mutations of the outbox: the way of this replica's writes into the log or the journal. */
import { inFile, type Mutation } from '../mutation.ts';

export const ofOutbox: readonly Mutation[] = [
  ...inFile('replica/sync/outbox/unsent.ts', [
    {
      rule: 'P49',
      what: 'a hidden transaction is shown although the previous one is missing',
      find: '!isHere(origin, numberBefore) ||',
      replacement: '',
    },
    {
      rule: 'P49',
      what: 'a hidden transaction is shown although another origin’s, which it saw, is missing',
      find: ' || ![...others].every(([name, at]) => isHere(name, at))',
      replacement: '',
    },
    {
      rule: 'P49',
      what: 'a revealed transaction does not count for those after it',
      find: '      this.#hiddenCount -= 1;\n      this.#journaledNumbers.set(origin, number);',
      replacement: '      this.#hiddenCount -= 1;',
    },
    {
      rule: 'P48',
      what: 'a new history shows transactions whose causes it may lack',
      find: "      move(waiting, 'hidden');\n",
      replacement: '',
    },
    {
      rule: 'P48',
      what: 'contexts are not cut for a new history',
      find: 'for (const waiting of this.all()) waiting.transaction = recut(waiting.transaction);',
      replacement: '',
    },
    {
      rule: 'P48',
      what: 'transactions that a new history lacks come after the unsent ones',
      find: '    for (const transaction of lacking)\n      this.#journaled.set(nameOf(transaction.origin, transaction.number), hidden(transaction));\n',
      replacement:
        '    queueMicrotask(() => {\n      for (const transaction of lacking)\n        this.#journaled.set(nameOf(transaction.origin, transaction.number), hidden(transaction));\n    });\n',
    },
    {
      rule: 'outbox',
      what: 'a transaction that comes back is not answered',
      find: 'else if (!isAnswered(removed.waiting)) removed.waiting.resolve(shown.token);',
      replacement: '',
    },
    {
      rule: 'outbox',
      what: 'a transaction that comes back stays in the journal',
      find: 'if (!removed.wasPending) this.#returned.add(origin, number);',
      replacement: 'if (!removed.wasPending) return;',
    },
    {
      rule: 'outbox',
      what: 'a transaction that comes back while it is journaled stays in the journal',
      find: '    if (!this.#pending.delete(number)) {\n      this.#returned.add(origin, number);\n',
      replacement: '    if (!this.#pending.delete(number)) {\n',
    },
    {
      rule: 'P41',
      what: 'the last of the late transactions is kept',
      find: 'if (number > (numbers.get(origin) ?? -1)) continue;',
      replacement: 'if (number >= (numbers.get(origin) ?? -1)) continue;',
    },
    {
      rule: 'P41',
      what: 'late transactions are not set aside',
      find: '    this.#returned.setAside(transactions);\n',
      replacement: '',
    },
    {
      rule: 'P41',
      what: 'the client of a late transaction gets no answer',
      find: "      if (!isAnswered(waiting)) reject(new StoreUnavailableError('the log went on without this write'));\n",
      replacement: '',
    },
    {
      rule: 'outbox',
      what: 'a batch is larger than its limit',
      find: 'if (batch.length > 0 && bytes > mostBytes) break;',
      replacement: 'if (batch.length > 1 && bytes > 2 * mostBytes) break;',
    },
    {
      rule: 'outbox',
      what: 'a transaction that is larger than the limit is never sent',
      find: 'if (batch.length > 0 && bytes > mostBytes) break;',
      replacement: 'if (bytes > mostBytes) break;',
    },
    {
      rule: 'outbox',
      what: 'a refused transaction stays staged',
      find: '      shown.unstage(waiting.transaction);\n',
      replacement: '',
    },
    {
      rule: 'outbox',
      what: 'contexts name a refused transaction',
      find: '    this.#numbers.clear();\n    for (const [origin, number] of this.#journaledNumbers)',
      replacement: '    for (const [origin, number] of this.#journaledNumbers)',
    },
    {
      rule: 'outbox',
      what: 'closing leaves clients without an answer',
      find: '    for (const waiting of this.#pending) if (!isAnswered(waiting)) waiting.reject(new OutcomeUnknownError());\n',
      replacement: '',
    },
  ]),
  ...inFile('replica/sync/outbox/outbox.ts', [
    {
      rule: 'outbox',
      what: 'the writes of one turn are appended one by one',
      find: 'await Promise.resolve();',
      replacement: '',
    },
    {
      rule: 'outbox',
      what: 'two appends are under way at once',
      find: 'if (this.#link.isClosed || this.#working) return;',
      replacement: 'if (this.#link.isClosed) return;',
    },
    {
      rule: 'outbox',
      what: 'a gap before the outbox’s own entry is not read',
      find: '      if (cameBack) await Promise.race([cameBack, this.#options.follower.catchUp()]);\n',
      replacement: '',
    },
    {
      rule: 'outbox',
      what: 'an append with a lost answer counts as refused',
      find: 'error instanceof LogReplacedError || (error instanceof LogUnavailableError && error.refused)',
      replacement: 'error instanceof LogReplacedError || error instanceof LogUnavailableError',
    },
    {
      rule: 'P41',
      what: 'a transaction never becomes overdue',
      find: "        waiting.context = 'overdue';\n",
      replacement: '',
    },
    {
      rule: 'P41',
      what: 'a transaction is overdue at once',
      find: "isOverdue: context === 'overdue'",
      replacement: "isOverdue: context !== 'assumed'",
    },
    {
      rule: 'P10',
      what: 'an append is tried although the log cannot be read',
      find: '      () => this.#retryLater(),\n',
      replacement: "      () => {\n        this.#link.dispatch({ kind: 'logRead' });\n        this.work();\n      },\n",
    },
    {
      rule: 'outbox',
      what: 'a site that cannot be reached is not tried again',
      find: '    this.#retryLater();\n    this.work();\n',
      replacement: '    this.work();\n',
    },
    {
      rule: 'outbox',
      what: 'each retry waits as long as the first',
      find: 'new Backoff(options.retryMilliseconds)',
      replacement: 'new Backoff([options.retryMilliseconds[0], options.retryMilliseconds[0]])',
    },
    {
      rule: 'outbox',
      what: 'the waits between retries grow without a limit',
      find: 'new Backoff(options.retryMilliseconds)',
      replacement: 'new Backoff([options.retryMilliseconds[0], Number.POSITIVE_INFINITY])',
    },
    {
      rule: 'outbox',
      what: 'the next outage begins with the long wait of the last one',
      find: '      this.#backoff.reset();\n      this.#unsent.moveAll',
      replacement: '      this.#unsent.moveAll',
    },
    {
      rule: 'outbox',
      what: 'the journal is written before the table has the states that its transactions saw',
      find: '    if (this.#unsent.pendingCount > 0) await tableWriter.flush();\n',
      replacement: '',
    },
    {
      rule: 'outbox',
      what: 'a write that the journal refuses is answered',
      find: '      this.#unsent.refuse(reason, state);\n      return;\n',
      replacement: '',
    },
    {
      rule: 'outbox',
      what: 'writes are accepted while neither log nor journal can take them',
      find: "if (this.#link.kind !== 'attached' && !this.#usesJournal) throw this.#unavailable();",
      replacement: '',
    },
    {
      rule: 'outbox',
      what: 'a closed replica accepts writes',
      find: "    if (this.#link.isClosed) throw new StoreUnavailableError('this replica is stopping');\n",
      replacement: '',
    },
    {
      rule: 'outbox',
      what: 'the problem remains after the site accepts writes again',
      find: '      wasTaken = true;\n      this.#problem = undefined;\n',
      replacement: '      wasTaken = true;\n',
    },
    {
      rule: 'outbox',
      what: 'the number of a refused write is used again',
      find: '    this.lastNumber = transaction.number;\n',
      replacement: '',
    },
  ]),
];
