/** Who is signed in. A real app gets the token from its issuer: node_modules/tideline/docs/guide/tokens.md */

/** Each window has a session of its own, so two windows can be two people. */
export const accessToken = (): string | undefined => sessionStorage.getItem('token') ?? undefined;

/** Loads the page again, so that nothing of the former user stays. @param token undefined signs out */
export function signIn(token: string | undefined): void {
  if (token === undefined) sessionStorage.removeItem('token');
  else sessionStorage.setItem('token', token);
  location.reload();
}
