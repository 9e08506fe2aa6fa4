import { kibibyte, mebibyte } from './units.ts';

/** The limits of uploads, downloads and stored files. */
export const attachmentLimits = {
  uploadBytes: 1024 * mebibyte,
  uploadFiles: 16,
  /** What a resumable upload counts at its start, so that nobody fills a disk with the names of empty uploads. */
  resumableUploadBytes: 64 * kibibyte,
  /** The least that a segment of a resumable upload counts, so that nobody fills a bucket with tiny objects. */
  leastSegmentCostBytes: 4 * kibibyte,
  /** The 205 segments of the largest upload are deleted in a second. */
  segmentDeletionsAtOnce: 8,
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
   * The pieces in which a download reads a file. Larger ones save processor time, but a client that does not read holds
   * four of them.
   */
  downloadPieceBytes: 128 * kibibyte,
  /** A file up to this size is compared with its hash whenever it is opened, in a twentieth of a millisecond. */
  alwaysCheckedFileBytes: 64 * kibibyte,
  /** Larger files of which the server remembers that it has compared them: 3 MB of memory. */
  checkedFiles: 10_000,
  /** The memory through which a file is hashed. */
  checkedPieceBytes: 512 * kibibyte,
  /** Ranges in one request for an attachment; more are answered with the whole. PDF viewers ask for a few at once. */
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
  /** Part of the API: `base64` returns up to 1 MiB. */
  base64Bytes: mebibyte,
  /** A transfer that has not been resumed for a week is deleted when the process starts. */
  partialKeepMilliseconds: 7 * 24 * 60 * 60 * 1_000,
  /** A file is flushed in the background after so many bytes, so that its end waits for no more than these. */
  partialFlushBytes: 32 * mebibyte,
  /** A part of a blob that is sent to a bucket: the smallest that Amazon S3 takes. Two at once take 35 MB of memory. */
  bucketPartBytes: 5 * mebibyte,
  bucketPartsAtOnce: 2,
  /** From the data folder to the store of an application, whose latency would otherwise decide the time. */
  movedFilesAtOnce: 8,
  /** Connections to a bucket: each download holds one, as long as its client reads. */
  bucketSockets: 2_000,
  bucketConnectMilliseconds: 5_000,
  /** A request to a bucket fails after this time without a byte. A client that reads too slowly is cut off sooner. */
  bucketSilenceMilliseconds: 40_000,
  /** The same for the store of an application: the wait for an answer, or for the next piece of a blob or list. */
  storeSilenceMilliseconds: 40_000,
  /** Such a store need not report the progress of a write, so a write also gets the time that 512 kbit/s take. */
  storeWriteBytesPerSecond: 64 * kibibyte,
  /**
   * U7. How long a delete without a clear answer may still take effect. Amazon S3 refuses a request 15 minutes after
   * its signature.
   */
  lateDeleteMilliseconds: 60 * 60 * 1_000,
  /** A fault of a bucket or disk meets every request, so each kind of it is logged once in this time. */
  faultLogMilliseconds: 60_000,
  /** The interval at which a replica looks for unused attachments, and the delay of the first time after its start. */
  unusedLookMilliseconds: 24 * 60 * 60 * 1_000,
  unusedFirstLookMilliseconds: 10 * 60 * 1_000,
  /** Attachments that are looked at in one turn. */
  attachmentsPerTurn: 500,
  /** How long an attachment may be unused before it expires: long enough to undo the removal of a document. */
  unusedMilliseconds: 7 * 24 * 60 * 60 * 1_000,
  /**
   * How long an expired attachment, and bytes without an attachment, are kept: a replica that was cut off for a
   * month may still bring documents that use them.
   */
  expiredKeepMilliseconds: 30 * 24 * 60 * 60 * 1_000,
  /** How long a request of a resumable upload may go on once the next has come. Its connection is probably dead. */
  replacedRequestMilliseconds: 500,
  /** How long the rest of a refused upload is read, so that the client gets to read the response. */
  uploadDrainMilliseconds: 2_000,
} as const;
