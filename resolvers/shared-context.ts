/** What the resolvers that also run on a device need of their context. The server's `Context` has all of it. */
import type { GuardedReader } from '../access/guarded-reader.ts';
import type { GuardedWriter } from '../access/guarded-writer.ts';
import type { Principal } from '../access/principal.ts';
import type { DefinedCollections, Definitions } from '../definitions/definitions.ts';
import type { Steps } from '../replica/environment/turns.ts';
import type { DocumentKey } from '../replica/query/indexes/document-reader.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import type { FilterOfMany, RequestOfMany, RequestResult } from '../replica/transaction.ts';
import type { AttachmentReader, Attachments } from '../uploads/records/attachments.ts';
import type { TypedDocument } from './complete.ts';
import type { DeviceOperation, NewId } from './device-operation.ts';
import type { OperationTurns } from './operation-turns.ts';
import type { RequestMemory } from './request-memory.ts';
import type { Warnings } from './warnings.ts';

export type SharedDefinitions = DefinedCollections &
  Pick<Definitions, 'isCounter' | 'checkDocument'> &
  Partial<Pick<Definitions, 'api'>>;

export type SharedReader = AttachmentReader &
  Partial<Pick<GuardedReader, 'noteRead' | 'groups' | 'hiddenIn'>> &
  Pick<GuardedReader, 'isUnlimited' | 'get' | 'target' | 'hidden' | 'page' | 'matching' | 'visibleFilter'> & {
    /** Whether a device has this row. Unlike `get`, it never needs the server. */
    holds?(collection: string, id: string): boolean;
  };

export interface SharedWriter
  extends SharedReader,
    Pick<GuardedWriter, 'upsert' | 'update' | 'remove' | 'evict' | 'has' | 'isTaken' | 'asIfWon'>,
    Pick<GuardedWriter, 'time' | 'atomically' | 'atCommit' | 'require' | 'requireUnchanged' | 'shownRows'>,
    Partial<Pick<GuardedWriter, 'backfill' | 'checkNotErased' | 'undefinedFields'>> {
  /** Comes before the reads of an upsert. A device then takes a document that it does not know for absent. */
  willUpsert?(collection: string, id: string): void;
}

export interface SharedTransaction {
  requestInSteps<Result extends RequestResult>(
    run: (writer: SharedWriter, newId: NewId) => Steps<Result>,
  ): Steps<Result>;
  requestMany<Item extends StoredDocument | string>(
    collection: string,
    filterIn: FilterOfMany<SharedReader>,
    run: RequestOfMany<Item, SharedWriter>,
  ): Steps<readonly Item[]>;
}

/** Gets the value of a field, by its stored key, before the app's code does. It may refuse the read. */
export type FieldGuard = (key: string, value: unknown) => unknown;

export interface SharedContext {
  readonly principal: Principal;
  readonly definitions: SharedDefinitions;
  readonly reader: SharedReader;
  /** Set where the reads of an app's tools are checks (C60). They then go through this reader. */
  readonly checkingReader?: () => SharedReader;
  /** Set with `checkingReader`: learns of each field that the app reads in a tool's document. */
  readonly onFieldRead?: (typed: TypedDocument, key: string) => void;
  /** Set at the server for the resolver of a mutation. @see guardWhile */
  readonly guardOf?: (typed: TypedDocument, reader: SharedReader) => FieldGuard | undefined;
  readonly attachments: Pick<Attachments, 'fileUrl'>;
  readonly turns: Pick<OperationTurns, 'run' | 'runNow'>;
  readonly memory: Pick<RequestMemory, 'retain' | 'retainValue' | 'retainWritten' | 'retainBehindSet' | 'hold'> &
    Partial<Pick<RequestMemory, 'roomForFind'>>;
  readonly transaction?: SharedTransaction | undefined;
  readonly device?: DeviceOperation | undefined;
  /**
   * Whether a server resolver, not the user's device, chose the row to remove. It chose by the present state, so the
   * removal is not refused for writes that the user had not seen (C61).
   */
  readonly isOwnRemoval?: (row: DocumentKey) => boolean;
  readonly mustRemove?: boolean | undefined;
  readonly warnings?: Pick<Warnings, 'name' | 'query'> | undefined;
}
