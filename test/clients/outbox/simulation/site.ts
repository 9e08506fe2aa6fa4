/**
 * A model of a site: push with idempotency keys, `changes` and live queries. An id begins with the name of the user who
 * may read it. Locked rows refuse all writes, and a row or text is refused while the row that it needs is missing.
 */
export interface Row {
  _id: string;
  count: number;
  /** Of the last edit. */
  mark?: string;
  needs?: string;
  text?: string;
  update?: string;
}

export interface Operation {
  readonly query: string;
  readonly variables: { collection?: string; after?: string; where?: { eq?: string; in?: string[] } };
}

interface Push {
  readonly rows: readonly { assumedMasterState?: Row | null; newDocumentState: Row & { _deleted?: boolean } }[];
}

export const users = ['ann', 'bob'] as const;
export const tables = ['tasks', 'notes'] as const;
export const troubles = ['INTERNAL_SERVER_ERROR', 'STORE_UNAVAILABLE', 'OUTCOME_UNKNOWN'] as const;

export const tokenOf = (sub: string) => `a.${btoa(JSON.stringify({ sub }))}.c`;
export const userOf = (authorization = ''): string => JSON.parse(atob(authorization.split('.')[1] ?? 'e30=')).sub;
const placeOf = ({ text, _id }: Row) => text ?? _id;

const failure = (code: string, retry: string, message = code) => ({
  errors: [{ message, extensions: { code, retry, argument: 'rows.0' } }],
});

export class Site {
  readonly documents = new Map<string, { collection: string; value: Row; version: number }>();
  readonly troubleByCollection = new Map<string, (typeof troubles)[number]>();
  readonly listeners = new Set<() => void>();
  readonly problems: string[] = [];
  version = 1;
  readonly #rowsByKey = new Map<string, string>();

  constructor() {
    for (const user of users)
      for (const collection of tables)
        for (const _id of [`${user}-${collection}`, `${user}-${collection}-locked`])
          this.documents.set(_id, { collection, value: { _id, count: 0 }, version: 1 });
  }

  push(user: string, collection: string, key: string, { rows }: Push): object {
    const trouble = this.troubleByCollection.get(collection);
    if (trouble === 'STORE_UNAVAILABLE') return failure(trouble, 'same');
    const known = this.#rowsByKey.get(user + key);
    if (known) return known === JSON.stringify(rows) ? { conflicts: [] } : failure('IDEMPOTENCY_MISMATCH', 'never');
    // As at the server, the removal of a document that never existed makes no command.
    const changed = rows.filter((row) => row.assumedMasterState || !row.newDocumentState._deleted);
    if (trouble === 'INTERNAL_SERVER_ERROR' && changed.length > 0) return failure(trouble, 'same');
    const written = new Map<string, Row>();
    const read = (id: string) => written.get(id) ?? this.documents.get(id)?.value;
    for (const { assumedMasterState: before, newDocumentState } of changed) {
      const { _deleted, ...row } = newDocumentState;
      if (!placeOf(row).startsWith(user)) this.problems.push(`wrong user: ${user} writes ${placeOf(row)}`);
      if (placeOf(row).endsWith('locked')) return failure('FORBIDDEN', 'never', 'locked');
      const needed = before ? row._id : (row.text ?? row.needs);
      if (needed && !read(needed)) return failure('FORBIDDEN', 'never', needed);
      written.set(
        row._id,
        row.text ? row : { ...row, count: (read(row._id)?.count ?? 0) + row.count - (before?.count ?? 0) },
      );
    }
    const version = ++this.version;
    for (const [id, value] of written) this.documents.set(id, { collection, value, version });
    this.#rowsByKey.set(user + key, JSON.stringify(rows));
    for (const listener of this.listeners) listener();
    return trouble === 'OUTCOME_UNKNOWN' ? failure(trouble, 'same') : { conflicts: [] };
  }

  find(user: string, { collection, after = '0', where }: Operation['variables']) {
    return [...this.documents.values()]
      .filter(
        (one) => one.collection === collection && one.version > Number(after) && placeOf(one.value).startsWith(user),
      )
      .filter(({ value }) => !where || (where.in ?? [where.eq]).includes(placeOf(value)))
      .map(({ value }) => ({ value, conflicts: [] }));
  }

  /** One answer serves all queries of the adapters. */
  query(user: string, { variables = {} }: Operation): object {
    const [nodes, token] = [this.find(user, variables), String(this.version)];
    const changes = { initial: !variables.after, documents: nodes, removed: [], token, hasMore: false };
    return {
      data: { __typename: 'Query', viewer: { subject: user, idempotencyStamp: '1' }, changes, documents: { nodes } },
    };
  }

  /** @returns a function that ends it */
  subscribe(user: string, { variables }: Operation, next: (data: object) => void): () => void {
    let { after } = variables;
    const tell = (isFirst = false) => {
      const [updated, token] = [
        this.find(user, { ...variables, after }).map((node) => ({ node })),
        String(this.version),
      ];
      if (isFirst || updated.length > 0)
        next({ document: { token }, documents: { initial: !after, inserted: [], updated, removed: [], token } });
      after = token;
    };
    tell(true);
    this.listeners.add(tell);
    return () => void this.listeners.delete(tell);
  }
}
