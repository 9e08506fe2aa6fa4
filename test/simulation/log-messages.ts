/** Reads the fields of what replicas log. */

export function problemOf(fields: object): string {
  if ('err' in fields) return `: ${fields.err instanceof Error ? fields.err.message : String(fields.err)}`;
  return 'problem' in fields ? `: ${String(fields.problem)}` : '';
}

/** The documents of the late transactions that a message lists, as `collection id`. */
export function lateDocumentsIn(fields: object): readonly string[] {
  const late: readonly unknown[] = 'late' in fields && Array.isArray(fields.late) ? fields.late : [];
  return late.flatMap((one) => {
    const documents: unknown = typeof one === 'object' && one !== null && 'documents' in one ? one.documents : [];
    return Array.isArray(documents) ? documents.map(String) : [];
  });
}
