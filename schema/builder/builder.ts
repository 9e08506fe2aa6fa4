/** The Pothos builder, with the TypeScript type behind each name of the generic API. */
import SchemaBuilder from '@pothos/core';
import type { ListedCollection, ListedRule } from '../../access/listed-rules.ts';
import type { Principal } from '../../access/principal.ts';
import { DefinitionError } from '../../common/errors.ts';
import type { PothosOptions } from '../../definitions/definitions.ts';
import type { FieldVariant } from '../../replica/crdt/document.ts';
import type { WriteStrategy } from '../../replica/crdt/writes.ts';
import type { Member, RoomEvent } from '../../replica/presence/room.ts';
import type { Period } from '../../replica/query/aggregates/periods.ts';
import type { RemovalReason } from '../../replica/query/live/removal-reason.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { LoggedChange, LoggedTransaction } from '../../replica/replica.ts';
import type { PeerStatus, ReplicaStatus, VersionEntry } from '../../replica/status.ts';
import type { Json } from '../../replica/values/json.ts';
import type { AccessRulesShape, EndedSessions } from '../../resolvers/access.ts';
import type { ComputationInput } from '../../resolvers/aggregates.ts';
import type { ChangesShape, RemovedDocumentShape } from '../../resolvers/changes.ts';
import type { Context } from '../../resolvers/context.ts';
import type { ConflictShape, VariantShape } from '../../resolvers/document.ts';
import type { CollectionShape, Connection } from '../../resolvers/documents.ts';
import type { FilterInput, OrderInput, QueryMode } from '../../resolvers/filters.ts';
import type { LiveMoveShape, LiveRemovalShape } from '../../resolvers/live.ts';
import type { Node } from '../../resolvers/nodes.ts';
import type { FieldOfGroup } from '../../resolvers/typed/aggregates.ts';
import type { UpdateOperationInput } from '../../resolvers/update-operations.ts';
import type { IdsPayload } from '../../resolvers/write-requests.ts';
import type { DocumentPayload, DocumentsPayload } from '../../resolvers/writes.ts';
import type { Attachment, AttachmentState, FetchEvent } from '../../uploads/records/attachments.ts';
import type { ImageFit } from '../../uploads/records/image-box.ts';
import type { UploadedFile } from '../../uploads/records/uploaded-file.ts';

/** A type whose input and output values are the same: an enum, or a scalar written as text. */
interface Same<Value> {
  Input: Value;
  Output: Value;
}

export interface ApiTypes {
  Context: Context;
  DefaultFieldNullability: false;
  Scalars: {
    ID: Same<string>;
    JSON: { Input: NonNullable<unknown>; Output: Json };
    _Any: { Input: NonNullable<unknown>; Output: never };
    Date: Same<string>;
    Decimal: Same<string>;
    /** Milliseconds since 1970, or the text that a document stores. */
    DateTime: { Input: string; Output: number | string };
    Int64: { Input: { readonly $int64: string }; Output: number | bigint };
    UInt64: { Input: { readonly $uint64: string }; Output: number | bigint };
    File: { Input: UploadedFile; Output: never };
    CausalToken: Same<string>;
    Direction: Same<'ASC' | 'DESC'>;
    QueryMode: Same<QueryMode>;
    Period: Same<Period['unit']>;
    WriteStrategy: Same<WriteStrategy>;
    StoreAs: Same<'REGISTER' | 'MAP'>;
    FieldType: Same<FieldVariant['type']>;
    AttachmentState: Same<AttachmentState>;
    ImageFit: Same<ImageFit>;
    AttachmentFetchStatus: Same<FetchEvent['status']>;
    StorageKind: Same<ReplicaStatus['storage']>;
    RemovalReason: Same<RemovalReason>;
    ChangeKind: Same<LoggedChange['kind']>;
  };
  Interfaces: { Node: Node };
  Objects: {
    Document: StoredDocument;
    DocumentConnection: Connection;
    PageInfo: Connection;
    Collection: CollectionShape;
    FieldConflict: ConflictShape;
    FieldVariant: VariantShape;
    DocumentPayload: DocumentPayload;
    DocumentsPayload: DocumentsPayload;
    IdsPayload: IdsPayload;
    Attachment: Attachment;
    AttachmentFetchEvent: FetchEvent;
    VersionEntry: VersionEntry;
    Peer: PeerStatus;
    Replica: ReplicaStatus;
    Viewer: Principal;
    AccessRule: ListedRule;
    CollectionAccessRules: ListedCollection;
    AccessRules: AccessRulesShape;
    EndedSessions: EndedSessions;
    LiveRemoval: LiveRemovalShape;
    LiveMove: LiveMoveShape;
    Changes: ChangesShape;
    RemovedDocument: RemovedDocumentShape;
    Change: LoggedChange;
    TransactionEvent: LoggedTransaction;
    NumberAggregate: FieldOfGroup;
    DecimalAggregate: FieldOfGroup;
    Presence: RoomEvent;
    PresenceMember: Member;
  };
  Inputs: {
    Filter: FilterInput;
    Order: OrderInput;
    UpdateOperation: UpdateOperationInput;
    Computation: ComputationInput;
  };
}

export const createBuilder = (pothos?: PothosOptions) =>
  // The types of Pothos plugins add their options to those of every builder, and only the definitions file has them.
  new SchemaBuilder<ApiTypes>({ ...pothos, defaultFieldNullability: false } as BuilderOptions);

type BuilderOptions = ConstructorParameters<typeof SchemaBuilder<ApiTypes>>[0];

/** A plugin adds itself to the copy of Pothos that it imports. */
export function checkRegistered({ plugins }: PothosOptions): void {
  const missing = plugins.find((name) => !Object.hasOwn(Reflect.get(SchemaBuilder, 'plugins'), name));
  if (missing === undefined) return;
  const remedy = 'import its package, and keep to the version of @pothos/core that tideline has (npm ls @pothos/core)';
  throw new DefinitionError(`pothos.plugins: the server's Pothos has no plugin ${missing}: ${remedy}`);
}

export type Builder = ReturnType<typeof createBuilder>;

export type ObjectFields<Parent> = PothosSchemaTypes.ObjectFieldBuilder<Builder['$inferSchemaTypes'], Parent>;

export type InputFields = PothosSchemaTypes.InputFieldBuilder<Builder['$inferSchemaTypes'], 'InputObject'>;
