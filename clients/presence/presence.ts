/** The entry `tideline/presence`. */
export { Connection, type ConnectionOptions } from '../connection/connection.ts';
export { RequestError } from '../connection/request-error.ts';
export type { Store } from '../connection/store.ts';
export { joinRoom, type Room, type RoomAddress } from './room.ts';
export type { Member } from './seat.ts';
