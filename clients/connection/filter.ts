/** The input `Filter` of the GraphQL schema: all members must hold. */
export interface Filter {
  /** A keypath, such as `address.city`. */
  readonly path?: string;
  readonly eq?: unknown;
  readonly ne?: unknown;
  readonly gt?: unknown;
  readonly gte?: unknown;
  readonly lt?: unknown;
  readonly lte?: unknown;
  readonly in?: readonly unknown[];
  readonly exists?: boolean;
  readonly contains?: unknown;
  readonly startsWith?: string;
  readonly and?: readonly Filter[];
  readonly or?: readonly Filter[];
  readonly not?: Filter;
}
