/** The response key under which the server names each document, if a query has `extensions.identify`. */
export const identityKey = '__identity';
