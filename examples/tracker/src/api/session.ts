/** Who is signed in. The browser keeps the token, and all its tabs share it. */
const key = 'tracker.token';

export const accessToken = localStorage.getItem(key) ?? undefined;

/** The token's subject. The page only reads it: the server checks the signature. */
export const userId = accessToken === undefined ? undefined : subjectOf(accessToken);

/** Loads the page again, so that nothing of the former user stays in memory. */
export function startSession(token: string): void {
  localStorage.setItem(key, token);
  location.reload();
}

export function endSession(): void {
  localStorage.removeItem(key);
  location.reload();
}

// Another tab has signed in or out.
addEventListener('storage', (event) => {
  if (event.key === key) location.reload();
});

function subjectOf(token: string): string | undefined {
  try {
    const [, claims = ''] = token.split('.');
    return JSON.parse(atob(claims.replaceAll('-', '+').replaceAll('_', '/'))).sub;
  } catch {
    return undefined;
  }
}
