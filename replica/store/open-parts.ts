/**
 * Opens parts that need one another, and closes them in reverse.
 * @param open adds each part that it opens to the stack; if it throws, the parts are closed
 * @returns what `open` returns, with a `close` that may be called several times
 */
export async function openParts<Opened extends object>(
  open: (closers: AsyncDisposableStack) => Promise<Opened>,
): Promise<Opened & { close(): Promise<void> }> {
  await using opening = new AsyncDisposableStack();
  const opened = await open(opening);
  const parts = opening.move();
  // A second `disposeAsync` would not wait for the first.
  let closing: Promise<void> | undefined;
  return { ...opened, close: () => (closing ??= parts.disposeAsync()) };
}
