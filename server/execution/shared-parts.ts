/**
 * A large event of `sync` is executed with placeholders for the parts that other devices get too, which are encoded
 * once.
 */
import { sharedJsonOf } from '../../resolvers/sync/shared-json.ts';
import type { SyncEvent } from '../../resolvers/sync/sync-source.ts';
import { partGap, type SharedPart } from '../compression/part-gaps.ts';
import { Payload } from '../subscriptions/payload.ts';

/** A shorter part compresses better with the text around it. */
const leastCharacters = 1_024;

const gaps = new RegExp(`"${partGap}(\\d+)"`);

export class PartedEvent {
  readonly parts: SharedPart[] = [];
  readonly withGaps: object;

  constructor(event: SyncEvent) {
    const { changes, opening } = event;
    const hashed = opening?.manifest;
    const manifest = hashed && { ...hashed, manifest: this.#withGaps(Reflect.get(hashed, 'manifest')) };
    this.withGaps = {
      ...event,
      changes: changes.map((one) => (one.rows ? { ...one, rows: this.#gapFor(one.rows, one.scope) } : one)),
      opening: opening && { ...opening, manifest },
    };
  }

  #withGaps(manifest: object): object {
    return Object.fromEntries(Object.entries(manifest).map(([name, value]) => [name, this.#gapFor(value, undefined)]));
  }

  #gapFor(value: unknown, scope: string | undefined): unknown {
    const shared = sharedJsonOf(value);
    if (shared === undefined || shared.json.length < leastCharacters) return value;
    return partGap + (this.parts.push({ scope, shared }) - 1);
  }
}

/** A text of one device, and the part that follows it. */
export interface Segment {
  readonly text: string;
  readonly part: SharedPart | undefined;
}

function segmentsOf(text: string, parts: readonly SharedPart[]): readonly Segment[] {
  const pieces = text.split(gaps);
  return pieces.flatMap((piece, at) => (at % 2 === 0 ? { text: piece, part: parts[Number(pieces[at + 1])] } : []));
}

export class PartedPayload extends Payload {
  /** The JSON with its gaps. */
  readonly envelope: string;
  readonly #parts: readonly SharedPart[];

  /** @param result of the event with gaps */
  constructor(result: object, { parts }: PartedEvent) {
    const envelope = JSON.stringify(result);
    let json = '';
    for (const { text, part } of segmentsOf(envelope, parts)) json += text + (part?.shared.json ?? '');
    super({}, json);
    this.envelope = envelope;
    this.#parts = parts;
  }

  /** @param text the envelope, or what is left of it without its secrets */
  segmentsIn(text: string): readonly Segment[] {
    return segmentsOf(text, this.#parts);
  }
}
