/** The forms in which an app passes a document. */
import type { DocumentNode } from 'graphql';
import type { OperationOptions } from './types.ts';

export const isNode = (document: unknown): document is DocumentNode => Array.isArray(Object(document).definitions);

/** The id that names a trusted document, as code generators attach it; `true` lets the server look for the text. */
export function trustedIdOf(document: unknown, options: OperationOptions): string | true {
  const { __meta__, documentId } = Object(document);
  return options.documentId ?? __meta__?.hash ?? documentId ?? true;
}
