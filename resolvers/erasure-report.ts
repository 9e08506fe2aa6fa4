/** What the admin learns about erasures. */
import type { DocumentName } from '../replica/crdt/delta.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';

export type ErasureCount = { readonly collection: string; readonly erased: number; readonly cleared: number };

export interface ErasurePlace {
  readonly place: string;
  readonly remedy: string;
}

export interface ErasurePreview {
  readonly exists: boolean;
  readonly warning: string | undefined;
  readonly counts: readonly ErasureCount[];
  readonly files: number;
}

export interface ErasureReport extends DocumentName, Omit<ErasurePreview, 'exists' | 'warning'> {
  readonly state: 'REMOVING' | 'FORGETTING' | 'WAITING' | 'DONE';
  readonly requestedAtMilliseconds: number;
  readonly problem: string | undefined;
  readonly pending: readonly ErasurePlace[];
  readonly outOfReach: readonly ErasurePlace[];
}

export interface ErasureReports {
  preview(name: DocumentName): Promise<ErasurePreview>;
  of(record: StoredDocument): ErasureReport;
  /** Newest first. */
  latest(count: number): Promise<readonly ErasureReport[]>;
}
