import { kibibyte } from './units.ts';

/** The limits of the transfer of files between replicas. */
export const transferLimits = {
  /** The bytes of one chunk of a transfer between replicas, and the chunks requested at once. */
  transferChunkBytes: 256 * kibibyte,
  transferWindow: 8,
  /** A fetch takes the whole window this long after the last write: each chunk under way delays others' writes. */
  quietMilliseconds: 1_000,
  /** The pause between two chunks until then: all fetches of a replica together take at most 50 MB a second. */
  transferPauseMilliseconds: 5,
  transferRetryMilliseconds: 2_000,
  transfersAtOnce: 4,
  /** How long a replica waits for its peers to say whether they have an attachment's bytes. */
  locateMilliseconds: 500,
  /** Questions within this time are sent together: a list of attachments asks once. */
  locateGatherMilliseconds: 5,
  /**
   * How long the answer that a peer has them is cached: a page shows many attachments, and soon asks again. With
   * locateMilliseconds it is a second: so long may the state of an attachment be out of date.
   */
  locatedMilliseconds: 500,
  /** Contents in one question between replicas. */
  locateContents: 256,
  /** Unanswered questions, one per locateMilliseconds, before a fetch concludes that no replica has the bytes. */
  transferQuestions: 4,
  /** The same once some bytes have arrived: Redis may be away for a while, and will be back. */
  transferQuestionsOnceBegun: 60,
  /** Retries in a row without progress: a replica that claims to have the bytes but sends none is given up. */
  transferStalls: 10,
  /** How often fetched bytes may have the wrong hash before the fetch gives up. */
  transferAttempts: 3,
  /** Fetches that may wait for their turn. */
  transfersWaiting: 10_000,
  /** Requests of other replicas that wait, and those served at once; more are dropped, and will be repeated. */
  servedWaiting: 1_024,
  servedAtOnce: 8,
  /** The interval of progress events of a fetch: as often as a person sees a progress bar move. */
  fetchProgressMilliseconds: 250,
} as const;
