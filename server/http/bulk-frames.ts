/**
 * V46. The events of one response as compressed frames. The compression is part of the body, since proxies and routes
 * undo or misreport a Content-Encoding.
 */
import type { ServerResponse } from 'node:http';
import { deflateRawSync } from 'node:zlib';
import { bulkType, frameHeadBytes, gap, nextDictionary, signature } from '../../common/bulk-format.ts';
import { socketLimits } from '../../common/limits/sockets.ts';
import type { Secrets } from '../compression/secrets.ts';
import { SyncSecrets } from '../compression/sync-secrets.ts';
import type { Prepared } from '../operation/request.ts';
import type { Payload } from '../subscriptions/payload.ts';
import type { EncodedEvent, StreamFormat } from './stream-format.ts';

const nothing = Buffer.alloc(0);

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
  /** V48. Of the size that the client has asked for. */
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

  encode({ json }: Payload): EncodedEvent {
    const bytes = this.#frameOf(json);
    this.#bytesLeft -= bytes.length;
    return { bytes, isLast: this.#bytesLeft <= 0 && someRows.test(json) };
  }

  #frameOf(json: string): Buffer {
    if (this.#secrets === undefined || json.length > socketLimits.mostCompressedMessageBytes)
      return frameOf(nothing, Buffer.from(json));
    const { open, secrets } = this.#secrets.split(json);
    const text = Buffer.from(open);
    const deflated = deflateRawSync(text, { dictionary: this.#dictionary });
    this.#dictionary = nextDictionary(this.#dictionary, text);
    return frameOf(deflated, Buffer.from(secrets.join(gap)));
  }
}
