/**
 * A released type to which a later release added members. An object that a program builds, as for a unit test, may lack
 * them. Code that gets such an object uses them without a check, as Tideline's own objects have them all.
 */
export type WithAdded<Whole, Added extends keyof Whole> = Omit<Whole, Added> &
  Partial<Pick<Whole, Added>> &
  Defined<Partial<Pick<Whole, Added>>>;

/**
 * The compiler adds no `undefined` to an optional member of a mapped type if the member's type mentions `void`. An
 * intersection with such a member loses its own `undefined`, and stays optional.
 */
type Defined<Optional> = {
  [Name in keyof Optional]: NonNullable<unknown> | (Error & ReturnType<() => void>);
};
