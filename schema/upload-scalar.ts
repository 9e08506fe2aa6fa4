/**
 * A scalar for files in the arguments of an app's mutations. The resolver gets an attachment's id, whether a device has
 * uploaded the file ahead or a multipart request carries it. The caller must be allowed to read a given id, because the
 * resolver may store it as the admin.
 */
import {
  type GraphQLInputType,
  type GraphQLSchema,
  getNamedType,
  getNullableType,
  isInputObjectType,
  isListType,
  isObjectType,
} from 'graphql';
import { AttachmentNotFoundError, BadUserInputError } from '../common/errors.ts';
import type { Context } from '../resolvers/context.ts';
import { refusal } from '../resolvers/scalars.ts';
import { type AttachmentReader, isAttachmentId } from '../uploads/records/attachments.ts';
import { addUpload, UploadedFile } from '../uploads/records/uploaded-file.ts';
import type { Builder } from './builder/builder.ts';
import { wrapField } from './wrappers.ts';

type Upload = UploadedFile | string;

function parseUpload(value: unknown): Upload {
  if (value instanceof UploadedFile) return value;
  if (typeof value === 'string' && isAttachmentId(value)) return value;
  throw refusal('pass a File to the device client, send a GraphQL multipart request, or give the id of an attachment');
}

export function addUploadScalar(builder: Builder, name = 'Upload') {
  // Pothos takes only the scalar names that its types list. Resolvers get a string, as they do for an ID.
  return builder.scalarType(name as 'ID', {
    description: 'A file: a `File` in the variables, a part of a multipart request, or the id of an attachment.',
    extensions: { isUpload: true },
    // `acceptUploads` replaces a file with its id before a resolver sees it.
    parseValue: (value) => parseUpload(value) as string,
    serialize: () => {
      throw refusal(`${name} is only for arguments: return fileUrl(id) as a String`);
    },
  });
}

export const isUploadScalar = (type: GraphQLInputType): boolean => getNamedType(type).extensions.isUpload === true;

/** Wraps each field that has an upload in its arguments, so that its resolver gets ids that the caller may use. */
export function acceptUploads(schema: GraphQLSchema): void {
  const carriers = typesWithUploads(schema);
  if (carriers.size === 0) return;
  for (const type of Object.values(schema.getTypeMap()).filter(isObjectType)) {
    for (const field of Object.values(type.getFields())) {
      if (!field.args.some((one) => carriers.has(getNamedType(one.type)))) continue;
      wrapField(field, {
        wrap: (resolve) => (source, args, context: Context, info) => {
          const take = (upload: Upload) => idOf(upload, context, `${type.name}.${field.name}`);
          return resolve(source, withIds(args, field.args, { carriers, take }), context, info);
        },
      });
    }
  }
}

/** The upload scalars, and the input types that lead to one. */
function typesWithUploads(schema: GraphQLSchema): ReadonlySet<unknown> {
  const types = Object.values(schema.getTypeMap());
  const carriers = new Set<unknown>(types.filter(({ extensions }) => extensions.isUpload));
  const inputs = types.filter(isInputObjectType);
  for (const carrier of carriers) {
    for (const input of inputs)
      if (Object.values(input.getFields()).some(({ type }) => getNamedType(type) === carrier)) carriers.add(input);
  }
  return carriers;
}

interface Replacement {
  readonly carriers: ReadonlySet<unknown>;
  take(upload: Upload): string;
}

interface Member {
  readonly name: string;
  readonly type: GraphQLInputType;
}

/** Makes a copy, because the variables serve each run of the operation. */
function withIds(values: Record<string, unknown>, members: readonly Member[], replacement: Replacement): object {
  const copy = { ...values };
  for (const { name, type } of members) {
    const hasUploads = Object.hasOwn(values, name) && replacement.carriers.has(getNamedType(type));
    if (hasUploads) copy[name] = valueWithIds(values[name], type, replacement);
  }
  return copy;
}

function valueWithIds(value: unknown, type: GraphQLInputType, replacement: Replacement): unknown {
  if (value == null) return value;
  const nullable = getNullableType(type);
  if (isListType(nullable) && Array.isArray(value))
    return value.map((item) => valueWithIds(item, nullable.ofType, replacement));
  if (isInputObjectType(nullable)) return withIds(Object(value), Object.values(nullable.getFields()), replacement);
  return replacement.take(parseUpload(value));
}

/** @throws {AttachmentNotFoundError} @throws {BadUserInputError} */
function idOf(upload: Upload, { transaction, reader }: Context, field: string): string {
  if (upload instanceof UploadedFile) {
    if (transaction === undefined) throw new BadUserInputError(field, 'takes a file only in a mutation');
    return addUpload(transaction, upload, {}).id;
  }
  // An id is no secret. A resolver that writes as the admin would otherwise publish another user's file.
  const check = (of: AttachmentReader): [] => {
    if (of.accessTo(upload) === undefined) throw new AttachmentNotFoundError(upload);
    return [];
  };
  // A request is skipped when a committed mutation is repeated, so the repetition cannot fail here.
  if (transaction) transaction.request(check);
  else check(reader);
  return upload;
}
