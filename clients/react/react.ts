/** The entry `tideline/react`: hooks for the state of synchronization, for drafts, conflicts, presence and files. */
import { useEffect, useMemo, useRef, useSyncExternalStore } from 'react';
import type { Connection } from '../connection/connection.ts';
import type { RequestError } from '../connection/request-error.ts';
import type { Conflict, ConflictsById, SyncStatus } from '../connection/status.ts';
import { type Store, WritableStore } from '../connection/store.ts';
import { joinRoom, type Room, type RoomAddress } from '../presence/room.ts';
import { type Member, noMembers } from '../presence/seat.ts';
import { contentOf } from './content.ts';

export type { Conflict, RefusedWrite, Synced, SyncStatus, Variant } from '../connection/status.ts';
export type { RoomAddress } from '../presence/room.ts';
export type { Member } from '../presence/seat.ts';
export { type Draft, type DraftOptions, useDraft } from './use-draft.ts';
export { type ShownFile, useFile } from './use-file.ts';

export interface Presence<Value> {
  readonly members: readonly Member<Value>[];
  readonly error: RequestError | undefined;
}

// A server renders these, and so does the browser while it hydrates, whatever it knows by then.
const noStatus: SyncStatus<never> = {
  isConnected: false,
  waiting: 0,
  loading: undefined,
  error: undefined,
  refused: [],
};
const noClientStatus = { ...noStatus, unsent: [], lost: [], storage: 'opening', url: '' };
const noConflicts: readonly Conflict[] = [];
const nobodyThere: Presence<never> = { members: noMembers, error: undefined };

/**
 * @param source a client, a connection, the `utils` of a TanStack DB collection, an RxDB replication or a Yjs provider
 */
export function useSyncStatus<Status extends SyncStatus<unknown>>(source: { readonly status: Store<Status> }): Status;
export function useSyncStatus<Row>(source: { readonly status: Store<SyncStatus<Row>> }): SyncStatus<Row>;
export function useSyncStatus<Row>({ status }: { readonly status: Store<SyncStatus<Row>> }): SyncStatus<Row> {
  return useSyncExternalStore(status.subscribe, status.get, () => (status.get().unsent ? noClientStatus : noStatus));
}

type ConflictSource = { readonly conflicts: Store<ConflictsById> };

/** The conflicts of one row. Those of other rows cause no render. */
export function useConflicts({ conflicts }: ConflictSource, id: string | undefined): readonly Conflict[] {
  const get = useMemo(() => {
    let [seen, shown] = [noConflicts, noConflicts];
    return () => {
      const next = (id === undefined ? undefined : conflicts.get().get(id)) ?? noConflicts;
      // Each change of a row brings its conflicts anew.
      if (next !== seen && JSON.stringify(next) !== JSON.stringify(shown)) shown = next;
      seen = next;
      return shown;
    };
  }, [conflicts, id]);
  return useSyncExternalStore(conflicts.subscribe, get, () => noConflicts);
}

/**
 * Is in a room while the component is mounted.
 * @param address undefined for no room
 * @param value JSON, compared by its content. Without one, the component only watches.
 */
export function usePresence<Value = unknown>(
  connection: Connection,
  address: RoomAddress | undefined,
  value?: Value | null,
): Presence<Value> {
  const { collection, id, part } = address ?? {};
  // Each room has its own state, so no render shows the members of the former one.
  const place = useMemo(() => {
    const wanted = collection === undefined || id === undefined ? undefined : { collection, id, part };
    return { connection, wanted, state: new WritableStore<Presence<Value>>(nobodyThere) };
  }, [connection, collection, id, part]);
  const joined = useRef<{ readonly room: Room<Value>; json?: string; value?: Value | null }>(undefined);

  useEffect(() => {
    const { connection, wanted, state } = place;
    if (wanted === undefined) return undefined;
    const room = joinRoom<Value>(connection, wanted);
    const show = () => {
      const [members, error, shown] = [room.members.get(), room.error.get(), state.get()];
      if (members !== shown.members || error !== shown.error) state.set({ members, error });
    };
    const stops = [room.members.subscribe(show), room.error.subscribe(show)];
    const left = new AbortController();
    // A room drops the value of a former user, but a component that stays shows its value to the next one.
    connection.onUser((_, former) => former !== undefined && room.set(joined.current?.value), left.signal);
    joined.current = { room };
    show();
    return () => {
      joined.current = undefined;
      left.abort();
      for (const stop of stops) stop();
      room.leave();
      state.set(nobodyThere);
    };
  }, [place]);

  useEffect(() => {
    const json = contentOf(value);
    if (joined.current === undefined || joined.current.json === json) return;
    joined.current = { room: joined.current.room, json, value };
    joined.current.room.set(value);
  });

  return useSyncExternalStore(place.state.subscribe, place.state.get, () => nobodyThere);
}
