/**
 * The events of one response as compressed frames. The compression is part of the body, since proxies and routes
 * undo or misreport a Content-Encoding.
 */
import type { ServerResponse } from 'node:http';
import { constants, deflateRawSync } from 'node:zlib';
import { bulkType, frameHeadBytes, gap, nextDictionary, signature } from '../../common/bulk-format.ts';
import { socketLimits } from '../../common/limits/sockets.ts';
import { storedBlocks } from '../compression/deflated-message.ts';
import { openPart, type Preceding } from '../compression/deflated-parts.ts';
import type { Secrets } from '../compression/secrets.ts';
import { SyncSecrets } from '../compression/sync-secrets.ts';
import { PartedPayload } from '../execution/shared-parts.ts';
import type { Prepared } from '../operation/request.ts';
import type { Payload } from '../subscriptions/payload.ts';
import type { EncodedEvent, StreamFormat } from './stream-format.ts';

const nothing = Buffer.alloc(0);

/** A shorter text before a shared part is not worth a compressor. */
const storedBytes = 160;

/** A response that ended before its first row would bring the next request no further. */
const someRows = /"(?:rows|patches)":\[\{|"removed":\["/;

function frameOf(deflated: Buffer, plain: Buffer): Buffer {
  const head = Buffer.alloc(frameHeadBytes);
  head.writeUInt32BE(deflated.length, 0);
  head.writeUInt32BE(plain.length, 4);
  return Buffer.concat([head, deflated, plain]);
}

export class BulkFrames implements StreamFormat {
  readonly ping = frameOf(nothing, nothing);
  readonly complete = '';
  /** Undefined if all frames are plain. */
  readonly #secrets: SyncSecrets | undefined;
  #dictionary: Uint8Array = nothing;
  #preceding: Preceding | undefined;
  /** What is left of the response size that the client has asked for. */
  #bytesLeft: number;

  /** @param secrets undefined if compression is off */
  constructor(prepared: Prepared, secrets: Secrets | undefined) {
    this.#secrets = secrets && SyncSecrets.of(prepared, secrets);
    const asked = prepared.request.extensions?.responseBytes;
    this.#bytesLeft = typeof asked === 'number' ? asked : Number.POSITIVE_INFINITY;
  }

  begin(response: ServerResponse): void {
    response.writeHead(200, { 'Content-Type': bulkType, 'X-Accel-Buffering': 'no' });
    response.write(signature);
  }

  encode(payload: Payload): EncodedEvent {
    const bytes = this.#frameOf(payload);
    this.#bytesLeft -= bytes.length;
    return { bytes, isLast: this.#bytesLeft <= 0 && someRows.test(payload.json) };
  }

  #frameOf(payload: Payload): Buffer {
    const { json } = payload;
    if (this.#secrets === undefined || json.length > socketLimits.mostCompressedMessageBytes)
      return frameOf(nothing, Buffer.from(json));
    const parted = payload instanceof PartedPayload ? this.#partedFrameOf(payload, this.#secrets) : undefined;
    if (parted !== undefined) return parted;
    const { open, secrets } = this.#secrets.split(json);
    return frameOf(this.#deflated(open, constants.Z_FINISH), Buffer.from(secrets.join(gap)));
  }

  /**
   * A frame in which only the text around the shared parts is compressed for this response. Returns undefined if a
   * secret contains a shared part.
   */
  #partedFrameOf(payload: PartedPayload, finder: SyncSecrets): Buffer | undefined {
    const own = finder.split(payload.envelope);
    if (own.secrets.some((secret) => payload.segmentsIn(secret).length > 1)) return undefined;
    const ownSecrets = [...own.secrets];
    const blocks: Buffer[] = [];
    const secrets: (readonly string[])[] = [];
    for (const { text, part } of payload.segmentsIn(own.open)) {
      blocks.push(this.#deflated(text, part ? constants.Z_SYNC_FLUSH : constants.Z_FINISH));
      secrets.push(ownSecrets.splice(0, text.split(gap).length - 1));
      if (part === undefined) break;
      const open = openPart(part, finder);
      blocks.push(open.blocksAfter(this.#preceding));
      secrets.push(open.secrets);
      this.#dictionary = nextDictionary(this.#dictionary, open.text);
      this.#preceding = { part: open, distance: 0 };
    }
    return frameOf(Buffer.concat(blocks), Buffer.from(secrets.flat().join(gap)));
  }

  #deflated(open: string, finishFlush: number): Buffer {
    const text = Buffer.from(open);
    const dictionary = this.#dictionary;
    const preceding = this.#preceding;
    this.#dictionary = nextDictionary(dictionary, text);
    this.#preceding = preceding && { part: preceding.part, distance: preceding.distance + text.length };
    if (finishFlush === constants.Z_FINISH || text.length > storedBytes)
      return deflateRawSync(text, { dictionary, finishFlush });
    return Buffer.from(storedBlocks(text.toString('latin1')), 'latin1');
  }
}
