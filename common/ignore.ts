/** For a rejection that is reported elsewhere, and for a callback that has nothing to do. */
export const ignore = (): undefined => undefined;
