/** Release 0.4.0 stored custom mutations with passwords, and the list of refusals outlasts a sign-out. */
import { type FieldNode, Kind, valueFromASTUntyped } from 'graphql';
import { isRecord } from '../../../common/is-record.ts';
import type { Manifest } from '../../../resolvers/manifest.ts';
import { documentOf } from '../../client/api/requests.ts';
import { rootNodesOf } from '../../client/api/syntax.ts';
import { type OperationBody, operationIn } from '../../client/queue/operation-queue.ts';
import { isSecretName, secretsIn } from '../../device/secrets.ts';
import { isOperation } from '../../outbox/outbox-write.ts';
import type { MigratedWrite } from '../old-data.ts';

/** A refused mutation loses its secrets, and keeps its other input. One that the server has yet to judge is marked. */
export function withSecretsSettled(write: MigratedWrite, manifest: Manifest | undefined): MigratedWrite {
  const { request } = write;
  if (request === undefined || !isOperation(request)) return write;
  const body = operationIn(write);
  const secrets = secretsOf(body, manifest);
  if (secrets.length === 0) return { ...write, hasSecret: undefined };
  if (write.state !== 'refused') return { ...write, hasSecret: true };
  return { ...write, hasSecret: undefined, request: { ...request, body: withoutSecrets(body, secrets) } };
}

function secretsOf(body: OperationBody, manifest: Manifest | undefined): readonly unknown[] {
  if (manifest === undefined || writesSecretField(body, manifest)) return [];
  const roots = rootNodesOf(documentOf(body.query), body.operationName);
  const custom = roots.filter(({ name }) => manifest.mutations.includes(name.value));
  return secretsIn(custom.flatMap((field) => argumentsOf(field, body.variables))).map(({ value }) => value);
}

/** A value that a shared resolver has written into a row is the app's data, of which this may be the only copy. */
function writesSecretField({ extensions }: OperationBody, { collections }: Manifest): boolean {
  const rows = Object.values(extensions.device?.effects ?? {}).flatMap((field) => (field.isGuess ? [] : field.rows));
  const written = collections.filter(({ name }) => rows.some(({ collection }) => collection === name));
  return written.some(({ fields }) => Object.keys(fields).some(isSecretName));
}

/** Also those of the fields below, because the field may be a namespace. */
function argumentsOf(
  { arguments: given = [], selectionSet }: FieldNode,
  variables: OperationBody['variables'],
): readonly object[] {
  const below = selectionSet?.selections.flatMap((one) => (one.kind === Kind.FIELD ? argumentsOf(one, variables) : []));
  return [
    ...given.map(({ name, value }) => ({ [name.value]: valueFromASTUntyped(value, variables) })),
    ...(below ?? []),
  ];
}

/** The members go, because a retry with an empty text could set the password to that. */
function withoutSecrets(body: OperationBody, secrets: readonly unknown[]): OperationBody {
  const without = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.filter((item) => !secrets.includes(item)).map(without);
    return isRecord(value) ? membersWithout(value) : value;
  };
  const membersWithout = (record: Readonly<Record<string, unknown>>) =>
    Object.fromEntries(
      Object.entries(record).flatMap(([key, member]) => (secrets.includes(member) ? [] : [[key, without(member)]])),
    );
  const variables = membersWithout(body.variables);
  const isInText = secrets.some((secret) => body.query.includes(JSON.stringify(secret)));
  return { ...body, variables, ...(isInText && { query: `mutation ${body.operationName ?? ''} { __typename }` }) };
}
