/** A spoke that is no site: a test writes each of its messages. */

import { timeAt } from '../../../replica/crdt/clock.ts';
import type { Delta } from '../../../replica/crdt/delta.ts';
import { contextAfter } from '../../../replica/names/spoke-names.ts';
import { decodeMessage, encodeMessage, linkFormat, type Message } from '../../../replica/sites/messages.ts';
import { assigning } from '../../../replica/sites/records.ts';
import type { SiteConnection } from '../../../replica/sites.ts';
import type { ValueObject } from '../../../replica/values/value.ts';
import { encodeDelta } from '../../replica/encoders.ts';
import { beginningMilliseconds } from '../machine.ts';
import type { Node } from './network.ts';
import { scopeOf } from './shops.ts';

export class ScriptedSpoke {
  readonly received: Message[] = [];
  readonly session: SiteConnection;
  /** Undefined while the connection lasts. */
  problem: string | undefined;

  constructor({ replica }: Node, name = 'north') {
    const socket = { send: (bytes: Uint8Array) => void this.received.push(decodeMessage(bytes)), close() {} };
    this.session = replica.spokes.accept({ name, scope: scopeOf(name) }, socket);
    void this.session.ended.then((problem) => {
      this.problem = problem ?? '';
    });
    this.send({ kind: 'hello', format: linkFormat });
  }

  send(...messages: readonly Message[]): void {
    for (const message of messages) this.session.receive(encodeMessage(message));
  }

  count(kind: Message['kind']): number {
    return this.received.filter((message) => message.kind === kind).length;
  }
}

export const pushOf = (...deltas: readonly (Delta | Uint8Array)[]): Message => ({
  kind: 'push',
  deltas: deltas.map((delta) => (delta instanceof Uint8Array ? delta : encodeDelta(delta))),
  records: [],
  refused: [],
  isOverdue: false,
});

/** A write of the spoke `north`. */
export const deltaOf = (number: number, collection: string, id: string, fields: ValueObject = {}): Delta => ({
  ...{ origin: 'north.spoke.a.00000000', number, context: contextAfter(number - 1), observed: new Map() },
  time: timeAt(beginningMilliseconds),
  operations: [{ collection, id, operations: assigning(Object.entries(fields)) }],
});
