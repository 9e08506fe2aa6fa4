/**
 * A released type to which a later release added methods. An object that a program builds, as for a unit test, may lack
 * them. Code that gets such an object calls them without a check, as Tideline's own objects have them all.
 */
export type WithAdded<Whole, Added extends keyof Whole> = Omit<Whole, Added> &
  Callable<Partial<Pick<Whole, Added>>, Whole>;

/** The compiler adds no `undefined` to an optional member of a mapped type if the member's type mentions `void`. */
type Callable<Optional, Whole> = {
  [Name in keyof Optional]: Whole[Name & keyof Whole] | (Whole[Name & keyof Whole] & ReturnType<() => void>);
};
