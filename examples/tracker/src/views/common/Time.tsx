const format = new Intl.DateTimeFormat(undefined, { dateStyle: 'medium', timeStyle: 'short' });

export const Time = ({ value }: { readonly value: string | null }) =>
  value !== null && <time dateTime={value}>{format.format(new Date(value))}</time>;
