/** Clients of the sites, which read at one replica, and later write at any. */
import type { DocumentState } from '../../../replica/crdt/document-node.ts';
import type { Sight } from '../../../replica/crdt/sight.ts';
import type { Earlier, Time } from '../../../replica/crdt/version.ts';
import type { ClientKnowledge, Made } from './model.ts';

/** What a client has read. */
export interface Copy {
  readonly states: ReadonlyMap<string, DocumentState>;
  readonly history: ReadonlySet<Made>;
}

/** One transaction of a client, as the product and the model get it. */
export interface ClientWrite {
  readonly earlier: Earlier;
  readonly knowledge: ClientKnowledge;
  sightOf(id: string): Sight;
}

const nothing: Copy = { states: new Map(), history: new Set() };

export class Client {
  readonly #hash: string | undefined;
  copy = nothing;

  constructor(hash: string | undefined) {
    this.#hash = hash;
  }

  /** @param history that of the replica which takes the write. W4. It cannot place a copy that is ahead of it */
  write(history: ReadonlySet<Made>, time: Time): ClientWrite {
    const client = this.#hash;
    const copy = [...this.copy.history].every((made) => history.has(made)) ? this.copy : nothing;
    const own = [...history].filter(({ delta }) => client !== undefined && delta.earlier?.client === client);
    const names = new Set([...copy.history].map(({ delta }) => `${delta.origin} ${delta.number}`));
    return {
      earlier: { time, client },
      knowledge: { read: copy.history, own: new Set(own) },
      sightOf: (id) => ({
        isWhole: false,
        has: (stamp) =>
          names.has(`${stamp.origin} ${stamp.number}`) || (client !== undefined && stamp.client === client),
        stateThen: () => copy.states.get(id),
      }),
    };
  }
}
