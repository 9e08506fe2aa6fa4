/** The one empty `status.lost`, so that the status stays the same object when a session opens. */
export const noLostRows: readonly never[] = [];
