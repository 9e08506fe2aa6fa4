const key = 'inspections.token';

/** It stays after it has expired, so the phone still knows whose rows and unsent changes it has. */
export const token = localStorage.getItem(key) ?? undefined;

/** The token's subject. The page only reads it: the server checks the signature. */
export const userId: string =
  token && JSON.parse(atob(token.split('.')[1]?.replaceAll('-', '+').replaceAll('_', '/') ?? '')).sub;

/** Loads the page again, so that nothing of the former user stays in memory. */
export function setToken(next: string | undefined): void {
  if (next === undefined) localStorage.removeItem(key);
  else localStorage.setItem(key, next);
  location.reload();
}

// Another tab has signed in or out.
addEventListener('storage', (event) => event.key === key && location.reload());
