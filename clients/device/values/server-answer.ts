/** The server's result of a whole query, as a source of single values. */
import type { GraphQLFormattedError } from 'graphql';
import { identityKey } from '../../../common/identity-key.ts';
import { patched } from '../../../common/json-patch.ts';
import type { Api } from '../api.ts';
import type { LocalRequest } from '../engine-types.ts';
import { ByDocument, entryOf } from '../keyed.ts';
import type { IdRead } from '../reads.ts';
import { Selection } from './selection.ts';
import { servedRows } from './served-rows.ts';
import {
  type Address,
  type Data,
  eachObject,
  Failure,
  identityOf,
  isData,
  mapObjects,
  type ResponsePath,
  type ServerValues,
} from './server-values.ts';

/** A patch leaves most objects of a result as they are, and so their copies stay the same, too. */
const withoutIdentities = new WeakMap<object, unknown>();

interface Given {
  readonly data?: Data | null | undefined;
  readonly errors?: readonly GraphQLFormattedError[] | undefined;
  readonly extensions?: unknown;
}

interface Index {
  readonly root: unknown;
  readonly documentsByPlace: ReadonlyMap<string, ByDocument<Data>>;
}

export class ServerAnswer implements ServerValues {
  /** As the app has asked for it. */
  readonly result: Given;
  /** False unless the query had `extensions.identify`, and has data. Only such an answer names its documents. */
  readonly isIdentified: boolean;
  readonly #data: unknown;
  readonly #selection: Selection;
  #index: Index | undefined;

  constructor(given: Given, { document, operationName }: LocalRequest) {
    const selection = Selection.of(document, operationName);
    const data = mapObjects(given.data, selection, ({ [identityKey]: _, ...asked }) => asked, withoutIdentities);
    this.result = isData(data) ? { ...given, data } : given;
    this.isIdentified = given.data?.[identityKey] !== undefined;
    this.#data = given.data;
    this.#selection = selection;
  }

  at({ owner, place, path }: Address): unknown {
    const { root, documentsByPlace } = this.#indexed();
    if (owner === undefined) return valueAt(root, path);
    return valueAt(documentsByPlace.get(place)?.in(owner.collection).get(owner.id), path);
  }

  contains({ collection, id }: IdRead): boolean {
    const places = [...this.#indexed().documentsByPlace.values()];
    return places.some((documents) => documents.in(collection).has(id));
  }

  /** @see servedRows */
  rowsIn(api: Api | undefined): readonly IdRead[] {
    return servedRows(this.#data, this.#selection, api);
  }

  #indexed(): Index {
    if (this.#index) return this.#index;
    const root = withFailures(this.#data, this.result.errors ?? []);
    const documentsByPlace = new Map<string, ByDocument<Data>>();
    eachObject(root, this.#selection, (object, { place }) => {
      const identity = identityOf(object);
      if (identity)
        entryOf(documentsByPlace, place, () => new ByDocument())
          .in(identity.collection)
          .set(identity.id, object);
    });
    this.#index = { root, documentsByPlace };
    return this.#index;
  }
}

function valueAt(start: unknown, path: ResponsePath): unknown {
  let value = start;
  for (const key of path) value = isData(value) && !(value instanceof Failure) ? value[key] : undefined;
  return value;
}

/** Puts each error at the null that it has caused, so that the error moves with its document. */
function withFailures(data: unknown, errors: readonly GraphQLFormattedError[]): unknown {
  const failuresByPointer = new Map<string, Failure>();
  for (const error of errors) {
    const { path = [] } = error;
    const length = 1 + path.findIndex((_, at) => valueAt(data, path.slice(0, at + 1)) === null);
    if (length === 0) continue;
    const failure = entryOf(failuresByPointer, `/${path.slice(0, length).join('/')}`, () => new Failure());
    failure.errors.push({ ...error, path: path.slice(length) });
  }
  return patched(
    data,
    Array.from(failuresByPointer, ([path, value]) => ({ op: 'replace', path, value })),
  );
}
