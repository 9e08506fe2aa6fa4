/** Encodes and decodes heartbeats: JSON, checked on arrival. See docs/internals/formats.md, "Heartbeats". */
import { MalformedBytesError, UnknownFormatError } from '../../common/errors.ts';
import { isRecord } from '../../common/is-record.ts';
import { logLimits } from '../../common/limits/log.ts';
import type { Head, Origin, Position } from '../crdt/version.ts';
import { type FormatRange, firstFormat } from '../log/formats.ts';
import { isGenerationName } from '../log/ids.ts';
import type { GenerationName } from '../log/snapshots.ts';

export interface Heartbeat {
  readonly origin: Origin;
  /** The sender's head; undefined while it knows no log. */
  readonly head: Head | undefined;
  /** The number of logs that were closed before the sender's log. */
  readonly closedLogs: number;
  readonly mayHeal: boolean;
  /** The sender keeps the entries after this position, and can append them to another log. */
  readonly keptFrom: Position;
  readonly unsent: number;
  /** A generation that the sender could not load. */
  readonly missingGeneration: GenerationName | undefined;
  /** The generation that the sender is loading from a bucket. */
  readonly loadingGeneration?: GenerationName | undefined;
  /** P83. The formats that the sender's version reads. */
  readonly reads: FormatRange;
  /** The version of the sender's package, for operators; undefined if it names none. */
  readonly release?: string | undefined;
  /** The address of the bucket in which the sender wants the snapshots; undefined for Redis. */
  readonly snapshotStore?: string | undefined;
  /** The newest request to forget that the sender has done, and what holds up its work. */
  readonly forgotten?: number | undefined;
  readonly forgettingProblem?: string | undefined;
  /** True in the last heartbeat before the process stops. */
  readonly leaving: boolean;
}

const format = 1;

export function encodeHeartbeat(heartbeat: Heartbeat): Uint8Array {
  return Buffer.from(JSON.stringify({ format, ...heartbeat }));
}

/** @throws {MalformedBytesError} @throws {UnknownFormatError} */
export function decodeHeartbeat(bytes: Uint8Array): Heartbeat {
  if (bytes.length > logLimits.heartbeatBytes) throw new MalformedBytesError(`a heartbeat of ${bytes.length} bytes`);
  const fields = parse(bytes);
  const { origin, closedLogs, mayHeal, keptFrom, unsent, missingGeneration, reads = firstRange, leaving } = fields;
  if (typeof fields.format === 'number' && fields.format > format)
    throw new UnknownFormatError('a heartbeat', fields.format);
  if (
    fields.format !== format ||
    typeof origin !== 'string' ||
    !/^[A-Za-z0-9._-]{1,64}\.[a-z0-9]{8}$/.test(origin) ||
    !isCount(unsent) ||
    !isCount(closedLogs) ||
    typeof mayHeal !== 'boolean' ||
    !isCount(keptFrom) ||
    !isRange(reads) ||
    typeof leaving !== 'boolean' ||
    !(missingGeneration === undefined || isGenerationName(missingGeneration))
  )
    throw new MalformedBytesError('a heartbeat with invalid fields');
  return {
    origin,
    head: headOf(fields.head),
    closedLogs,
    mayHeal,
    keptFrom,
    unsent,
    missingGeneration,
    reads,
    leaving,
    ...(typeof fields.snapshotStore === 'string' && { snapshotStore: fields.snapshotStore }),
    ...(isGenerationName(fields.loadingGeneration) && { loadingGeneration: fields.loadingGeneration }),
    ...(isCount(fields.forgotten) && { forgotten: fields.forgotten }),
    ...(typeof fields.forgettingProblem === 'string' && { forgettingProblem: fields.forgettingProblem }),
    // Only operators read it, so a strange one does not cost the heartbeat.
    ...(isRelease(fields.release) && { release: fields.release }),
  };
}

function parse(bytes: Uint8Array): Partial<Record<string, unknown>> {
  try {
    const parsed: unknown = JSON.parse(Buffer.from(bytes).toString('utf8'));
    if (isRecord(parsed)) return parsed;
  } catch {
    // The error below covers text that does not parse.
  }
  throw new MalformedBytesError('a heartbeat that is not a JSON object');
}

function headOf(head: unknown): Head | undefined {
  if (head === undefined) return undefined;
  if (isRecord(head)) {
    const { log, position, mark } = head;
    if (typeof log === 'string' && isCount(position) && typeof mark === 'string') return { log, position, mark };
  }
  throw new MalformedBytesError('a heartbeat with an invalid head');
}

/** The range of a sender that does not name one. */
const firstRange: FormatRange = [firstFormat, firstFormat];

const isRange = (value: unknown): value is FormatRange =>
  Array.isArray(value) && value.length === 2 && value.every(isCount) && Number(value[0]) <= Number(value[1]);

const isRelease = (value: unknown): value is string => typeof value === 'string' && /^[\w.+-]{1,64}$/.test(value);

const isCount = (value: unknown): value is number =>
  typeof value === 'number' && Number.isSafeInteger(value) && value >= 0;
