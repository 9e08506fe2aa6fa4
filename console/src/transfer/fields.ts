import { type Field, fieldsPath } from '../../../cli/client/fields.ts';
import type { Api } from '../api/client.ts';

/** The definition of a collection in the form that the commands read and write files by; undefined if it has none. */
export async function fieldsOf(api: Api, collection: string, signal: AbortSignal): Promise<Field | undefined> {
  const response = await api.fetch(fieldsPath(collection), { signal });
  const { fields, ...others }: Pick<Field, 'isClosed' | 'uniqueKeys'> & { readonly fields: Field['fields'] | null } =
    await response.json();
  return fields ? { ...others, kind: 'map', fields } : undefined;
}
