import { kibibyte, mebibyte } from './units.ts';

/** The limits of presence. */
export const presenceLimits = {
  /** The JSON of a member's value in a room: a cursor, a selection and a name. Each reader gets it at each change. */
  presenceBytes: 2 * kibibyte,
  presenceDepth: 16,
  /** Members of a room: an event with all of them has at most a mebibyte. */
  presenceRoomMembers: 500,
  /** The rooms of which one connection is a member: each has a live query that watches its access. */
  presenceRoomsPerSocket: 100,
  /** Members of all rooms, of this replica and of others: their values take at most 40 MB and 100 MB. */
  presenceMembers: 20_000,
  presenceRemoteMembers: 50_000,
  /** Of one connection, in all its rooms: more than the frames of most screens. */
  presenceSetsPerSecond: 100,
  /** The shortest and the longest pause between two events of a room, and the share of time that they may take. */
  presencePauseMilliseconds: [50, 2_000],
  presenceRoomShare: 1 / 10,
  /** A room with this many members is crowded. Its shortest pause is that between the moves of a cursor. */
  presenceCrowd: 50,
  presenceCrowdPauseMilliseconds: 100,
  /** How long the answers to moves in a crowded room wait for its next event, and how much of them. */
  postponedAnswerMilliseconds: 150,
  postponedAnswerCharacters: 2 * kibibyte,
  /** A message to another replica takes no further room once it has this size. */
  presenceMessageCharacters: 256 * kibibyte,
  /** Larger ones are not parsed: this leaves space for a full room with long subjects. */
  presenceMessageBytes: 16 * mebibyte,
  /** How long other replicas get to make themselves known, and to send a room, before its first event goes out. */
  presenceGreetingMilliseconds: 250,
  presenceAnswerMilliseconds: 1_000,
  /** The replicas with which one exchanges members: more than any site has. */
  presencePeers: 256,
} as const;
