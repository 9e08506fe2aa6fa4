/**
 * Resolvers of presence. Their root value is the replica's presence for the subscription, and the connection's visitor
 * for the mutation.
 * A room is a document. Only those who see it join and read, and only for as long as they see it.
 */
import type { GuardedReplica } from '../access/live/guarded-replica.ts';
import { DocumentNotFoundError } from '../common/errors.ts';
import { invariant } from '../common/invariant.ts';
import { Presence } from '../replica/presence/presence.ts';
import type { Member, Room, RoomEvent } from '../replica/presence/room.ts';
import { roomName } from '../replica/presence/rooms.ts';
import { presenceJson } from '../replica/presence/value.ts';
import { Visitor } from '../replica/presence/visitor.ts';
import type { Json } from '../replica/values/json.ts';
import type { Context } from './context.ts';
import { checkName, liveQueryOf, namedId } from './document-names.ts';
import type { DocumentArguments } from './documents.ts';
import { openCollection } from './open-collections.ts';
import { type OpenSource, Source, type SourceListener } from './streams.ts';

/** The `extensions` of both root fields, by which the server knows them under any name. */
export const ofPresence = { isPresence: true };

export function setPresence(
  visitor: unknown,
  args: DocumentArguments & { readonly value?: unknown },
  context: Context,
): string {
  invariant(visitor instanceof Visitor, 'the server runs setPresence only for a visitor');
  const document = documentOf(args, context);
  const room = roomName(document.collection, document.id);
  if (args.value === null || args.value === undefined) visitor.leave(room);
  else visitor.set(room, presenceJson(args.value), (lost) => whileSeen(context.replica, document, lost));
  return visitor.key;
}

export async function presence(root: unknown, args: DocumentArguments, context: Context): Promise<Source<RoomEvent>> {
  invariant(root instanceof Presence, 'the server gives this subscription its presence');
  const { replica, reader } = context;
  const document = documentOf(args, context);
  if (reader.get(document.collection, document.id) === undefined) throw notFound(document);
  const prepared = await root.prepare(roomName(document.collection, document.id));
  return new Source(undefined, (listener) => new OpenRoom(root, replica, document, listener), prepared);
}

/** Not an array, which would be completed in several turns: a room measures the time of its readers. */
export const members = (event: RoomEvent): Iterable<Member> => event.members.values();
export const changed = (event: RoomEvent): Iterable<Member> => event.changed.values();
export const left = (event: RoomEvent): Iterable<string> => event.left.values();

export const value = ({ json }: Member): Json => JSON.parse(json);

function documentOf(args: DocumentArguments, context: Context): DocumentArguments {
  const collection = openCollection(context, args.collection);
  return { collection, id: namedId(context.reader, checkName(context, collection, args.id)) };
}

/** The same for a missing and a hidden document. */
const notFound = ({ collection, id }: DocumentArguments) =>
  new DocumentNotFoundError(collection, id, 'a room is a document that you may read');

/**
 * Watches that the principal sees a document.
 * @param lost is called in the turn of the change that hides or removes it
 * @throws {DocumentNotFoundError}
 */
function whileSeen(replica: GuardedReplica, document: DocumentArguments, lost: (error: Error) => void): Disposable {
  // A count, so that edits of the document make no events.
  const count = { ...liveQueryOf({ ...document, globalId: undefined }), first: 0, isCounted: true };
  const live = replica.live(count, ({ change }) => change.after.total === 0 && lost(notFound(document)), lost);
  if (live.first().change.after.total > 0) return live;
  live[Symbol.dispose]();
  throw notFound(document);
}

/** A room as the source of events for readers with the same rights. */
class OpenRoom implements OpenSource<RoomEvent> {
  /** A slow reader gets only the newest values. */
  readonly merging = { since: (_missed: RoomEvent, newest: RoomEvent) => newest.asInitial };
  /** Undefined once the readers may no longer see it. */
  #room: Room | undefined;
  #close: (() => void) | undefined;

  constructor(
    { rooms }: Presence,
    replica: GuardedReplica,
    document: DocumentArguments,
    listener: SourceListener<RoomEvent>,
  ) {
    const name = roomName(document.collection, document.id);
    const sight = whileSeen(replica, document, (error) => {
      this[Symbol.dispose]();
      listener.ended(error);
    });
    this.#room = rooms.read(name, listener);
    this.#close = () => {
      sight[Symbol.dispose]();
      rooms.stopReading(name, listener);
    };
  }

  first(): RoomEvent | undefined {
    return this.#room?.present;
  }

  [Symbol.dispose](): void {
    this.#close?.();
    this.#close = undefined;
    this.#room = undefined;
  }
}
