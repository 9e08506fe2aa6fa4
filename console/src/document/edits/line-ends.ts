/** A text area shows each line end as LF. A stored text keeps the line ends that its user has not touched. */

export const withPlainLineEnds = (text: string): string => text.replace(/\r\n?/g, '\n');

/**
 * The stored text after one edit of its text area. New lines end like all the others, or else with LF.
 * @param caret its place after the edit, which tells which of several line ends in a row was changed
 */
export function editedText(stored: string, typed: string, caret: number): string {
  if (!stored.includes('\r')) return typed;
  const shown = withPlainLineEnds(stored);
  let [start, end] = [0, 0];
  const hasRoom = () => start + end < Math.min(shown.length, typed.length);
  const endsAlike = () => hasRoom() && shown.at(-1 - end) === typed.at(-1 - end);
  while (end < typed.length - caret && endsAlike()) end++;
  while (hasRoom() && shown[start] === typed[start]) start++;
  while (endsAlike()) end++;

  const ends = stored.match(/\r\n?|\n/g) ?? [];
  const usual = new Set(ends).size === 1 ? ends[0] : undefined;
  const added = typed.split('\n').length - 1 - ends.length;
  let [line, previous] = [-1, ''];
  return typed.replace(/\n/g, (_, at: number) => {
    line++;
    const own = (at < start ? ends[line] : at >= typed.length - end ? ends[line - added] : usual) ?? '\n';
    // An LF right behind a CR would join it as one line end.
    previous = own === '\n' && previous === '\r' && typed[at - 1] === '\n' ? '\r\n' : own;
    return previous;
  });
}
