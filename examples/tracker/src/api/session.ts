/** Who is signed in. The browser keeps the token, and all its tabs share it. */
const keys = { token: 'tracker.token', workspace: 'tracker.workspace' };

/** It stays after it has expired, so the page still knows whose data and unsent changes it has. */
export const accessToken = localStorage.getItem(keys.token) ?? undefined;

/** The token's subject. The page only reads it: the server checks the signature. */
export const userId = accessToken === undefined ? undefined : subjectOf(accessToken);

/** Under this name the browser stores the user's data. */
export const storageName = `tracker ${userId}`;

export const lastWorkspace = () => localStorage.getItem(keys.workspace);
export const rememberWorkspace = (id: string) => localStorage.setItem(keys.workspace, id);

/** Loads the page again, so that nothing of the former user stays in memory. */
export function startSession(token: string): void {
  localStorage.setItem(keys.token, token);
  location.reload();
}

export function endSession(): void {
  for (const key of Object.values(keys)) localStorage.removeItem(key);
  sessionStorage.clear();
  location.reload();
}

// Another tab has signed in or out.
addEventListener('storage', (event) => {
  if (event.key !== keys.token) return;
  if (event.newValue === null) sessionStorage.clear();
  location.reload();
});

function subjectOf(token: string): string | undefined {
  try {
    const [, claims = ''] = token.split('.');
    return JSON.parse(atob(claims.replaceAll('-', '+').replaceAll('_', '/'))).sub;
  } catch {
    return undefined;
  }
}
