/** The app's code may await a promise late, or never. A rejection must not end the process meanwhile. */
export function handled<Value>(promise: Promise<Value>): Promise<Value> {
  promise.catch(() => undefined);
  return promise;
}
