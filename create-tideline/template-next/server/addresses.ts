export const port = (): number => Number(process.env.PORT || 3000);

/** Where users reach the app. Links in mails lead there, and only its pages may use the cookie. */
export const publicUrl = (): string => process.env.PUBLIC_URL || `http://localhost:${port()}`;
