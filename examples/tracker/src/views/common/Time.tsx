const minutes = new Intl.DateTimeFormat(undefined, { dateStyle: 'medium', timeStyle: 'short' });
const seconds = new Intl.DateTimeFormat(undefined, { dateStyle: 'medium', timeStyle: 'medium' });

interface Props {
  readonly value: string | null | undefined;
  readonly hasSeconds?: boolean;
}

export const Time = ({ value, hasSeconds = false }: Props) =>
  value && <time dateTime={value}>{(hasSeconds ? seconds : minutes).format(new Date(value))}</time>;
