/**
 * Finds the topics that a reader with other rights may join. All teams of a site may ask the same, so a reader
 * tries only a few: those that readers with equal grants have joined last, and those that anybody has.
 */

/** Of each of the two kinds. */
const mostTried = 4;

/** The topics whose readers ask the same. */
interface Group<Topic> {
  /** Each with the signature of its first reader. */
  readonly topics: Map<Topic, string | undefined>;
  /** Newest first. All are also listed under `undefined`. */
  readonly bySignature: Map<string | undefined, readonly Topic[]>;
}

export class JoinableTopics<Topic> {
  readonly #groups = new Map<string, Group<Topic>>();

  /** @param signatureIn returns the signature of the reader. It is not called for the first topic of its name */
  add(name: string, topic: Topic, signatureIn: (topic: Topic) => string): void {
    const group = this.#groups.getOrInsertComputed(name, () => ({ topics: new Map(), bySignature: new Map() }));
    group.topics.set(topic, group.topics.size === 0 ? undefined : signatureIn(topic));
    this.prefer(name, topic);
  }

  /** Lets readers try this topic first. */
  prefer(name: string, topic: Topic): void {
    const group = this.#groups.get(name);
    if (!group?.topics.has(topic)) return;
    for (const signature of [undefined, group.topics.get(topic)]) {
      const others = group.bySignature.get(signature)?.filter((other) => other !== topic) ?? [];
      group.bySignature.set(signature, [topic, ...others.slice(0, mostTried - 1)]);
    }
  }

  delete(name: string, topic: Topic): void {
    const group = this.#groups.get(name);
    if (!group?.topics.has(topic)) return;
    for (const signature of [undefined, group.topics.get(topic)]) {
      const others = group.bySignature.get(signature)?.filter((other) => other !== topic) ?? [];
      if (others.length > 0) group.bySignature.set(signature, others);
      else group.bySignature.delete(signature);
    }
    group.topics.delete(topic);
    if (group.topics.size === 0) this.#groups.delete(name);
  }

  count(name: string): number {
    return this.#groups.get(name)?.topics.size ?? 0;
  }

  /** In the order in which to try them. The oldest topic is always among them. */
  candidates(name: string, signatureIn: (topic: Topic) => string): readonly Topic[] {
    const group = this.#groups.get(name);
    const [oldest] = group?.topics.keys() ?? [];
    if (group === undefined || oldest === undefined) return [];
    if (group.topics.size === 1) return [oldest];
    const { bySignature } = group;
    return [
      ...new Set([...(bySignature.get(signatureIn(oldest)) ?? []), ...(bySignature.get(undefined) ?? []), oldest]),
    ];
  }
}
