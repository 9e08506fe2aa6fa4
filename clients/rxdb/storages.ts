/** Opens the storages of RxDB for which the page has no collection. */
import { type InternalStoreCollectionDocType, overwritable, type RxDatabase, type RxStorageInstance } from 'rxdb';

export interface StoredPlace {
  /** An open database, whose kind of storage and settings serve. */
  readonly host: RxDatabase;
  readonly databaseName: string;
}

type Schema = InternalStoreCollectionDocType['data']['schema'];

export function openStorage<Row>(
  { host, databaseName }: StoredPlace,
  collectionName: string,
  schema: Schema,
): Promise<RxStorageInstance<Row, unknown, unknown>> {
  const { storage, token, multiInstance, password } = host;
  return storage.createStorageInstance<Row>({
    databaseName,
    databaseInstanceToken: token,
    multiInstance,
    password,
    collectionName,
    schema,
    options: {},
    devMode: overwritable.isDevMode(),
  });
}

export async function withStorage<Row>(
  place: StoredPlace,
  collectionName: string,
  schema: Schema,
  work: (storage: RxStorageInstance<Row, unknown, unknown>) => Promise<void>,
): Promise<void> {
  const storage = await openStorage<Row>(place, collectionName, schema);
  await work(storage).finally(() => storage.close());
}
