/**
 * L81. The size of a compressed message tells whether a part of it repeats another. Whoever chooses one part and sees
 *      the size can so guess the other (BREACH). Any message may hold others' text, so secrets are sent plain.
 * The tests go by names alone, and so err on the side of sending a message plain.
 */

import type { Definitions } from '../../definitions/definitions.ts';
import { otherName } from '../../definitions/names.ts';
import { type DefinedField, definedFields } from '../../definitions/values.ts';
import type { Steps } from '../../replica/environment/turns.ts';
import { signatureParameter } from '../../uploads/signing/signed-urls.ts';
import type { Prepared } from '../operation/request.ts';
import type { SecretFinder } from '../operation/result.ts';

/** A signed URL, and the start of the claims of a JSON Web Token. */
const credentials = [`?${signatureParameter}=`, `&${signatureParameter}=`, '.eyJ'];

const escaped = (text: string) => text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');

const guardedNames = ({ path, field: { read, renamed, interimNames = [] } }: DefinedField): readonly string[] =>
  read === undefined ? [] : [String(path.at(-1)), ...interimNames, ...(renamed ? [renamed] : [])];

const credentialPattern = new RegExp(credentials.map(escaped).join('|'));

export const hasCredential = (text: string): boolean => credentialPattern.test(text);

/** The fields that have a rule for reading. */
export interface Guarded {
  readonly names: ReadonlySet<string>;
  readonly mayHoldFiles: boolean;
}

const mayHoldFiles = (field: DefinedField['field']): boolean =>
  'of' in field ? mayHoldFiles(field.of) : field.kind === 'attachment' || field.kind === 'map';

const guardedAmong = (fields: readonly DefinedField[]): Guarded => ({
  names: new Set(fields.flatMap(guardedNames)),
  mayHoldFiles: fields.some(({ field }) => field.read !== undefined && mayHoldFiles(field)),
});

export class Secrets implements SecretFinder {
  /** Of all collections. */
  readonly guarded: Guarded;
  readonly sparesFetchProxies: boolean;
  readonly #guardedByCollection: ReadonlyMap<unknown, Guarded>;
  readonly #inRequest: RegExp | undefined;
  readonly #inJson: RegExp;

  constructor({ collections }: Pick<Definitions, 'collections'>, { sparesFetchProxies = false } = {}) {
    this.sparesFetchProxies = sparesFetchProxies;
    this.guarded = guardedAmong(collections.flatMap((one) => definedFields(one)));
    this.#guardedByCollection = new Map(collections.map((one) => [one.name, guardedAmong(definedFields(one))]));
    const names = [...this.guarded.names].map(escaped);
    const inRequest = names.flatMap((name) => [name, otherName('derived', name)]);
    this.#inRequest = names.length > 0 ? new RegExp(`(?<!\\w)(?:${inRequest.join('|')})(?:Ids?)?(?!\\w)`) : undefined;
    this.#inJson = new RegExp([...credentials.map(escaped), ...names.map((name) => `["./]${name}["./]`)].join('|'));
  }

  /** Whether the result may have a secret that its text does not reveal: from the app's code, or under an alias. */
  mayBeAskedBy({ operation, request }: Prepared): boolean {
    if (operation.definition.operation === 'mutation' || operation.runsCustomResolvers) return true;
    const pattern = this.#inRequest;
    if (pattern === undefined) return false;
    const unseen: unknown[] = [request.query, request.variables];
    while (unseen.length > 0) {
      const value = unseen.pop();
      if (typeof value === 'string' && pattern.test(value)) return true;
      if (Array.isArray(value)) for (const item of value) unseen.push(item);
      // Typed filters and orders name fields by their keys.
      else if (typeof value === 'object' && value !== null)
        for (const member of Object.entries(value)) unseen.push(...member);
    }
    return false;
  }

  guardedIn(collection: unknown): Guarded {
    return this.#guardedByCollection.get(collection) ?? this.guarded;
  }

  areIn(json: string): boolean {
    return this.#inJson.test(json);
  }

  *areInPieces(pieces: Iterable<string>): Steps<boolean> {
    // A long string may be split within a credential.
    let end = '';
    for (const piece of pieces) {
      if (this.areIn(end + piece)) return true;
      end = piece.slice(-signatureParameter.length - 1);
      yield;
    }
    return false;
  }
}
