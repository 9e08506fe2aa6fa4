/** What `client.inspect()` resolves with. */
type Fields = Readonly<Record<string, unknown>>;

export interface InspectedScope {
  readonly collection: string;
  readonly where?: Fields | undefined;
  readonly orderBy?: readonly Fields[] | undefined;
  readonly first?: number | undefined;
  /** Whether `autoSync` has made the scope. */
  readonly isDerived: boolean;
  readonly rows: number;
  /** About what the rows take in the storage. */
  readonly bytes: number;
  /** Says why the scope stays empty. */
  readonly hint?: string | undefined;
}

export interface InspectedWatch {
  readonly operationName?: string | undefined;
  readonly document: string;
  readonly variables: Fields;
  /** `server` if any field needs the server. */
  readonly source: 'device' | 'server';
  /** Why the server answers, each with its remedy. */
  readonly reasons: readonly string[];
}

export interface Inspection {
  readonly scopes: readonly InspectedScope[];
  /** Those of this tab. */
  readonly watches: readonly InspectedWatch[];
}
