import type { OperationOptions } from '../client/api/types.ts';

const text = (value: unknown): string | undefined => (typeof value === 'string' ? value : undefined);

/** What an app says about one operation in the context that its library passes on. */
export const optionsIn = (context: Readonly<Record<string, unknown>> | null | undefined): OperationOptions => ({
  basedOn: text(context?.basedOn),
  documentId: text(context?.documentId),
  // The client checks these values, and answers a wrong value with an error.
  waitFor: context?.waitFor as OperationOptions['waitFor'],
  listRefusals: context?.listRefusals as OperationOptions['listRefusals'],
  partial: context?.partial as OperationOptions['partial'],
});

/** The `id` of these types names a document. A cache that took it for their own would merge different objects. */
export const typesWithoutIdentity: readonly string[] = ['UndoSkip', 'UndoSample', 'LiveRemoval', 'LiveMove'];
