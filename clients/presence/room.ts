/** Who looks at a document, and what each of them tells the others, such as a name or a cursor. Nothing is stored. */
import type { Connection } from '../connection/connection.ts';
import { jsonFieldsOf } from '../connection/json.ts';
import { RequestError } from '../connection/request-error.ts';
import type { Store } from '../connection/store.ts';
import { type Member, noMembers, Seat } from './seat.ts';
import { SharedRoom } from './shared-room.ts';

/** A room is a document. Whoever may read it may join. */
export interface RoomAddress {
  readonly collection: string;
  readonly id: string;
  /** Keeps several uses of one room apart, such as viewers and pointers. Each sees only the values of its own part. */
  readonly part?: string;
}

export interface Room<Value> {
  /** Those who have set a value, this connection too. Empty while the server is not reached. */
  readonly members: Store<readonly Member<Value>[]>;
  /** Why the server refuses the room or the last value. The room keeps trying, and the error goes when it succeeds. */
  readonly error: Store<RequestError | undefined>;
  /** May be called at any rate: the last value is always sent. With null or undefined, the room only watches. */
  readonly set: (value: Value | null | undefined) => void;
  readonly leave: () => void;
}

/** @param value JSON. Without one, the room only watches. */
export function joinRoom<Value = unknown>(
  connection: Connection,
  address: RoomAddress,
  value?: Value | null,
): Room<Value> {
  const seat = new Seat(address.part ?? '');
  let room: SharedRoom | undefined = SharedRoom.of(connection, address);
  const set = (next: Value | null | undefined) => {
    try {
      const json = JSON.stringify(jsonFieldsOf({ value: next }, ['presence']).value ?? null);
      seat.offer = json === 'null' ? undefined : { json, user: undefined };
      seat.refusal = undefined;
    } catch (error) {
      if (!(error instanceof RequestError)) throw error;
      seat.refusal = error;
    }
    room?.put(seat);
  };
  const leave = () => {
    room?.remove(seat);
    room = undefined;
    seat.members.set(noMembers);
  };
  set(value);
  // The type of the values is the app's claim about its own clients.
  return { members: seat.members as Store<readonly Member<Value>[]>, error: seat.error, set, leave };
}
