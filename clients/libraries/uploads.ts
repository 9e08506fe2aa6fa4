/**
 * The device client turns the files in a mutation's variables into ids. The scalar `File` takes no id, and an app's
 * own scalar may not. Such a mutation goes straight to the server, as a GraphQL multipart request.
 */
import { print } from 'graphql';
import { libraryLimits } from '../../common/limits/libraries.ts';
import { requestOf } from '../client/api/requests.ts';
import { failure, resultFrom } from '../client/api/results.ts';
import type { OperationClient, Result } from '../client/api/types.ts';
import { RequestError, temporaryErrors } from '../connection/request-error.ts';
import { isContainer, type Path, withValueAt } from './data.ts';
import type { Request, Source, Variables } from './page.ts';

interface Upload {
  readonly path: Path;
  readonly file: Blob;
}

function uploadsIn(value: unknown, path: Path = [], parents: readonly unknown[] = []): Upload[] {
  if (value instanceof Blob) return [{ path, file: value }];
  // The client refuses a value that contains itself.
  if (!isContainer(value) || parents.includes(value)) return [];
  return Object.entries(value).flatMap(([key, member]) => uploadsIn(member, [...path, key], [...parents, value]));
}

/** Whether the document declares one of the files as the scalar `File`. */
function needsForm(document: Request['document'], uploads: readonly Upload[]): boolean {
  const text = typeof document === 'string' ? document : print(document);
  const names = Array.from(text.matchAll(/\$(\w+)\s*:[\s[]*File\b/g), ([, name]) => name);
  return text.includes('uploadAttachment') && uploads.some(({ path }) => names.includes(String(path[0])));
}

/** Whether the server has run nothing, because it refuses a part of the document, such as a variable with an id. */
const isInvalid = ({ data, errors = [], extensions }: Result): boolean =>
  extensions.source === 'server' && data === undefined && errors.some(({ locations, path }) => locations && !path);

/** The device client, or a source that can go around it if the variables have files. */
export function sourceFor(client: OperationClient, variables: Variables): Source {
  const uploads = uploadsIn(variables);
  if (uploads.length === 0) return client;
  const others = uploads.reduce((rest, { path }) => withValueAt(rest, path, null), variables);
  return {
    watch: client.watch,
    async execute(document, _, options) {
      const result = needsForm(document, uploads) ? undefined : await client.execute(document, variables, options);
      if (result && !isInvalid(result)) return result;
      try {
        const { body, headers } = requestOf(document, others, options);
        return await send(client, formOf(body, uploads), headers);
      } catch (error) {
        return failure(error);
      }
    },
  };
}

function formOf(body: object, uploads: readonly Upload[]): FormData {
  const form = new FormData();
  const places = uploads.map(({ path }, at) => [at, [['variables', ...path].join('.')]]);
  form.set('operations', JSON.stringify(body));
  form.set('map', JSON.stringify(Object.fromEntries(places)));
  for (const [at, { file }] of uploads.entries()) form.set(String(at), file);
  return form;
}

/** @throws {RequestError} */
async function send(client: OperationClient, body: FormData, headers: Record<string, string> = {}): Promise<Result> {
  const user = await client.connection.presentUser();
  if (user === undefined) throw unreached();
  await earlierMutations(client);
  const answer: unknown = await client.connection
    .fetchAs(user, '', { method: 'POST', body, headers })
    .then((response) => response.json())
    .catch((error: unknown) => {
      throw error instanceof RequestError ? error : unreached();
    });
  const result = resultFrom('server', answer);
  // The device's older rows would undo what the library makes of the result.
  if (result.data) await client.execute('{ __typename }', {}, { fresh: true });
  return result;
}

function unreached(): RequestError {
  const problem = 'a mutation with a file needs the server, which has not answered: to queue it, use uploadScalar';
  return new RequestError(temporaryErrors('NOT_SYNCED', problem));
}

/** The mutation may name a document that one of those creates. */
function earlierMutations({ status }: OperationClient): Promise<void> {
  return new Promise((resolve) => {
    const end = () => {
      clearTimeout(timer);
      unsubscribe();
      resolve();
    };
    const look = () => {
      const { isConnected, waiting } = status.get();
      if (!isConnected || waiting === 0) end();
    };
    const timer = setTimeout(end, libraryLimits.uploadWaitMilliseconds);
    const unsubscribe = status.subscribe(look);
    look();
  });
}
