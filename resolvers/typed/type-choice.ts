/** Chooses the object type of a value of a union or an interface. The server and the device both use this file. */

/**
 * For a value that `__resolveType` and `__typename` leave open. graphql-js takes any truthy verdict of `__isTypeOf`.
 * Only `true` overrules a document's own type, because a test such as `(one) => one.name` holds for many documents.
 * @param verdicts of `__isTypeOf`, in the order of `possible`
 * @param own the type of the value's collection, if it is a document
 */
export function chosenType(
  possible: readonly { readonly name: string }[],
  verdicts: readonly unknown[],
  own: string | undefined,
): string | undefined {
  const fits = possible.some(({ name }) => name === own);
  return possible.find((_, at) => (fits ? verdicts[at] === true : verdicts[at]))?.name ?? own;
}
