const colors = ['orange', 'cyan', 'grape', 'red', 'teal', 'blue', 'pink', 'violet'];

/** The same text always gets the same color, so labels and people need no setting for it. */
export function colorOf(text: string): string | undefined {
  const hash = [...text].reduce((sum, character) => (sum * 31 + character.charCodeAt(0)) % 65_521, 0);
  return colors[hash % colors.length];
}
