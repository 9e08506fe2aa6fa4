/** The limits of attachments, as a part of `limits`. */

const kibibyte = 1024;
const mebibyte = 1024 * kibibyte;

export const attachmentLimits = {
  uploadBytes: 1024 * mebibyte,
  uploadFiles: 16,
  /** What a resumable upload counts at its start, so that nobody fills a disk with the names of uploads that have no bytes. */
  resumableUploadBytes: 64 * kibibyte,
  attachmentMetadataBytes: 16 * kibibyte,
  /**
   * The documents in which one request looks for attachments that its principal may use: a tenth of a second. If an
   * attachment is in more documents, the principal can upload the file again.
   */
  documentsSearchedForAttachments: 50_000,
  /**
   * A signed URL of an attachment is valid for at least this time, and at most twice as long: a page loads its pictures
   * sooner.
   */
  signedUrlMilliseconds: 10 * 60 * 1_000,
  /** The age at which the key of signed URLs is replaced, and the interval at which a replica checks this. */
  siteKeyMilliseconds: 24 * 60 * 60 * 1_000,
  siteKeyLookMilliseconds: 60_000,
  /**
   * The memory through which a file is sent. With 256 KiB, each gigabyte takes twice as much processor time; with more than 2 MiB,
   * about as much.
   */
  downloadPieceBytes: 2 * mebibyte,
  /** What downloads share when there are many, and what each of them has at least. */
  downloadMemoryBytes: 32 * mebibyte,
  smallestDownloadPieceBytes: 128 * kibibyte,
  /** The most that one call of sendfile sends: it occupies one of Node's four threads for files meanwhile. */
  sendfileBytes: 16 * mebibyte,
  /** The bytes of files that pass through the server between two collections of their buffers. One takes about a millisecond. */
  uncollectedFileBytes: 2 * mebibyte,
  /** A file up to this size is compared with its hash whenever it is opened, in a twentieth of a millisecond. */
  alwaysCheckedFileBytes: 64 * kibibyte,
  /** Larger files of which the server remembers that it has compared them: 3 MB of memory. */
  checkedFiles: 10_000,
  /** The memory through which a file is hashed. */
  checkedPieceBytes: 512 * kibibyte,
  /** Ranges in one request for an attachment; more are answered with the whole. Programs for PDF ask for a few at once. */
  ranges: 32,
  /** The longest side of a resized image in pixels: that of the largest screens. */
  imageSide: 4_096,
  /** Larger images are sent as they are. The largest photos of phones have 200 megapixels, and up to 60 MB. */
  resizedImageBytes: 64 * mebibyte,
  /** For a JPEG that is not progressive: it is decoded line by line, and in a smaller size from the start. */
  resizedPhotoPixels: 250_000_000,
  /** For other images, which may be decoded as a whole: 400 MB of memory. */
  resizedImagePixels: 100_000_000,
  /** Resized images in memory: some thousand thumbnails. */
  cachedImageBytes: 32 * mebibyte,
  /** What an entry of that cache counts at least, also one that says only that an image cannot be resized. */
  cachedImageEntryBytes: kibibyte,
  filenameBytes: 255,
  contentTypeCharacters: 127,
  /** Part of the API: `base64` returns up to 1 MiB. */
  base64Bytes: mebibyte,

  /** The bytes of one chunk of a transfer between replicas, and the chunks requested at once. */
  transferChunkBytes: 256 * kibibyte,
  transferWindow: 8,
  /** How long ago the last write was when a fetch takes the whole window: each chunk under way delays the writes of others. */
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
  /** A transfer that has not been resumed for a week is deleted when the process starts. */
  partialKeepMilliseconds: 7 * 24 * 60 * 60 * 1_000,
  /** A file is flushed in the background after so many bytes, so that its end waits for no more than these. */
  partialFlushBytes: 32 * mebibyte,
  /** A part of a blob that is sent to a bucket: the smallest that Amazon S3 takes. Two at once take 35 MB of memory. */
  bucketPartBytes: 5 * mebibyte,
  bucketPartsAtOnce: 2,
  /** Connections to a bucket: each download holds one, as long as its client reads. */
  bucketSockets: 2_000,
  bucketConnectMilliseconds: 5_000,
  /** A request to a bucket fails after this time without a byte. A client that reads a download too slowly is cut off sooner. */
  bucketSilenceMilliseconds: 40_000,
  /** A fault of a bucket or disk meets every request, so each kind of it is logged once in this time. */
  faultLogMilliseconds: 60_000,
  /** The interval at which a replica looks for unused attachments, and the delay of the first time after its start. */
  unusedLookMilliseconds: 24 * 60 * 60 * 1_000,
  unusedFirstLookMilliseconds: 10 * 60 * 1_000,
  /** Attachments that are looked at in one turn. */
  attachmentsPerTurn: 500,
  /** U2. How long an attachment may be unused before it expires: long enough to undo the removal of a document. */
  unusedMilliseconds: 7 * 24 * 60 * 60 * 1_000,
  /**
   * U4. How long an expired attachment, and bytes without an attachment, are kept: a replica that was cut off for a month may
   * still bring documents that use them.
   */
  expiredKeepMilliseconds: 30 * 24 * 60 * 60 * 1_000,
  /** How long a backup waits for a replica to have the newest writes on its disk. It takes a second, unless the site heals. */
  backupWaitMilliseconds: 30_000,
  backupLookMilliseconds: 50,
  /** The lines that say what a backup lacks; the rest is counted. */
  backupGapLines: 100,
  /** How long the rest of a refused upload is read, so that the client gets to read the response. */
  uploadDrainMilliseconds: 2_000,
} as const;
