/** Who is signed in. A real app gets the token from its issuer: node_modules/tideline/docs/guide/tokens.md */

/** A browser that blocks site data throws at any use of `sessionStorage`. The token then lasts as long as the page. */
let unstoredToken: string | undefined;

/** Each window has a session of its own, so two windows can be two people. */
export function accessToken(): string | undefined {
  try {
    return sessionStorage.getItem('token') ?? undefined;
  } catch {
    return unstoredToken;
  }
}

/** Loads the page again, so that nothing of the former user stays. @param token undefined signs out */
export function signIn(token: string | undefined): void {
  try {
    if (token === undefined) sessionStorage.removeItem('token');
    else sessionStorage.setItem('token', token);
  } catch {
    unstoredToken = token;
    // A reload would lose the token. The client notices the new user by itself.
    if (token !== undefined) return;
  }
  location.reload();
}
