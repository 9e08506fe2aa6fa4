/**
 * Some rows name a user without a foreign key: an invitation has an address, and a verification an id or an address
 * within a text. Such a row gets a hidden reference, so that the user's removal or erasure takes it.
 */

import { isRecord } from '../../common/is-record.ts';
import type { FieldDefinitions } from '../../definitions/definitions.ts';
import { reference, string } from '../../definitions/field-language.ts';
import type { MutationTools } from '../../resolvers/typed/resolver-transaction.ts';
import { type Column, columnBy, type Model, type Models, modelAt } from './models.ts';
import type { Row } from './rows.ts';

interface Person {
  readonly id?: unknown;
  readonly email?: unknown;
  readonly phoneNumber?: unknown;
}

const looseIdOf = ({ columns, isSecret }: Model): Column | undefined =>
  columns.find(({ key, target }) => isSecret && target === undefined && ['userId', 'referenceId'].includes(key));

const hasAddress = ({ key }: Model): boolean => key === 'invitation' || key === 'verification';

export function personFieldsOf(model: Model, models: Models): FieldDefinitions {
  const aboutUser = reference(modelAt(models, 'user').collection, { onRemove: 'removeDependents', read: [] });
  if (hasAddress(model)) return { aboutUser, aboutEmail: string({ index: true, read: [] }) };
  return looseIdOf(model) ? { aboutUser } : {};
}

/** Ties a row that was just written to its user, or a user to the rows that waited for that address. */
export function linkPerson(writer: MutationTools, models: Models, model: Model, row: Row): void {
  const users = modelAt(models, 'user');
  const emailColumn = columnBy(users, 'key', 'email');
  if (model === users) {
    adoptRows(writer, models, { id: row.id, email: row[emailColumn.name] });
    return;
  }
  const { id, email, phoneNumber } = personIn(model, row);
  const aboutEmail = typeof email === 'string' ? email.toLowerCase() : undefined;
  const phoneColumn = users.columns.find(({ key }) => key === 'phoneNumber');
  function userWith(field: string | undefined, eq: unknown) {
    if (field === undefined || typeof eq !== 'string') return undefined;
    return writer.find(users.collection, { where: { [field]: { eq } }, first: 1 })[0];
  }
  const user =
    userWith('_id', id) ?? userWith(emailColumn.field, aboutEmail) ?? userWith(phoneColumn?.field, phoneNumber);
  const set = { ...(user && { aboutUser: user._id }), ...(aboutEmail && { aboutEmail }) };
  if (user || aboutEmail) writer.update(model.collection, String(row.id), { set });
}

function adoptRows(writer: MutationTools, models: Models, { id, email }: Person): void {
  const where = { aboutEmail: { eq: String(email).toLowerCase() }, aboutUser: { exists: false } };
  for (const { collection } of [...models.values()].filter(hasAddress))
    for (const { _id } of writer.find(collection, { where }))
      writer.update(collection, _id, { set: { aboutUser: id } });
}

function personIn(model: Model, row: Row): Person {
  const textAt = (key: string) => String(row[columnBy(model, 'key', key).name]);
  if (model.key === 'invitation') return { email: textAt('email') };
  if (model.key === 'verification') return verifiedPerson(textAt('identifier'), textAt('value'));
  const column = looseIdOf(model);
  return { id: column && row[column.name] };
}

/** A reset has the id as its value, a magic link and an OAuth state have JSON, and a code's name has the address. */
function verifiedPerson(identifier: string, value: string): Person {
  const phoneNumber = /^phone-number-(?:otp|reset)-(.+)$/.exec(identifier)?.[1];
  if (phoneNumber !== undefined) return { phoneNumber };
  const json = objectIn(value);
  if (json === undefined) return { id: value, email: /otp[-:](.+@.+)$/.exec(identifier)?.[1] };
  const { userId, email } = isRecord(json.link) ? json.link : json;
  return { id: userId, email };
}

function objectIn(text: string): Row | undefined {
  try {
    const parsed: unknown = JSON.parse(text);
    return isRecord(parsed) ? parsed : undefined;
  } catch {
    return undefined;
  }
}
