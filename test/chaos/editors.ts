/**
 * The editors: writers that read a note, and send several edits of it with that token, each to any replica until it is
 * answered. Each edit writes its own name, and a record of the names that its author had seen.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';
import { Random } from '../simulation/random.ts';
import { readAll } from './checks.ts';
import type { ReplicaProcess } from './site.ts';

const pauseMilliseconds = [50, 300] as const;

const read = `{
  documents(collection: "notes") { nodes { value conflicts { retained { value } } } }
}`;
const retained = z.array(z.object({ value: z.string() }));
const note = z.object({ value: z.object({ text: z.string() }), conflicts: z.array(z.object({ retained })) });
const notes = z.object({ documents: z.object({ nodes: z.array(note) }) });

const edit = `mutation ($note: JSON!, $edit: JSON!) {
  note: upsert(collection: "notes", document: $note) { __typename }
  edit: upsert(collection: "edits", document: $edit) { __typename }
}`;

/** The shown and the retained texts; undefined if the replica does not answer. */
async function copyAt(replica: ReplicaProcess) {
  const answer = await replica.ask(read).catch(() => undefined);
  const nodes = notes.safeParse(answer?.data).data?.documents.nodes;
  const texts = nodes?.flatMap(({ value, conflicts }) => [
    value.text,
    ...conflicts.flatMap((conflict) => conflict.retained.map((variant) => variant.value)),
  ]);
  return texts && answer?.token !== undefined ? { texts, token: answer.token } : undefined;
}

export class Editors {
  readonly #working: Promise<unknown>;
  #isOpen = true;

  constructor(replicas: readonly ReplicaProcess[], seed: number) {
    const editors = [0, 1, 2].map((editor) => this.#work(`e${editor}`, replicas, new Random(seed * 100 + 70 + editor)));
    this.#working = Promise.all(editors);
  }

  /** Stops the writers. */
  async close(): Promise<void> {
    this.#isOpen = false;
    await this.#working;
  }

  async #work(client: string, replicas: readonly ReplicaProcess[], random: Random): Promise<void> {
    let count = 0;
    while (this.#isOpen) {
      const copy = await copyAt(random.pick(replicas));
      await sleep(random.within(pauseMilliseconds));
      for (let left = 1 + random.below(3); copy && left > 0; left -= 1) {
        count += 1;
        const text = `${client}-${count}`;
        const variables = { note: { _id: 'n', text }, edit: { _id: text, client, count, seen: copy.texts } };
        const options = { idempotencyKey: text, causality: { basedOn: copy.token, writtenAt: Date.now(), client } };
        for (let isAnswered = false; !isAnswered && this.#isOpen; await sleep(random.within(pauseMilliseconds))) {
          const sent = random.pick(replicas).ask(edit, variables, options);
          isAnswered = (await sent.catch(() => undefined))?.errors.length === 0;
        }
      }
    }
  }

  /**
   * W1. The last edit of each editor is shown, retained, or replaced by one whose author had seen it.
   * @param hasLostWrites whether a log was lost, with edits that may have replaced others
   * @returns the number of edits
   */
  async audit(replica: ReplicaProcess, hasLostWrites: boolean, problems: string[]): Promise<number> {
    const edits = await readAll(replica, 'edits');
    const accounted = new Set<unknown>((await copyAt(replica))?.texts);
    const lastCounts = new Map<unknown, number>();
    for (const { seen, client, count } of edits.values()) {
      for (const text of Array.isArray(seen) ? seen : []) accounted.add(text);
      lastCounts.set(client, Math.max(lastCounts.get(client) ?? 0, Number(count)));
    }
    // A client's later edit replaces its own, so only its last one can be lost.
    for (const [client, count] of hasLostWrites ? [] : lastCounts)
      if (!accounted.has(`${client}-${count}`)) problems.push(`${client}-${count} is gone, and nobody had seen it`);
    return edits.size;
  }
}
