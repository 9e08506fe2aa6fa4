/**
 * Records what each rule decides in a request with `viewAs`, for the admin who debugs the rules. Only the rights of
 * such a request have this record, so other requests do not pay for it.
 */
import { accessLimits } from '../common/limits/access.ts';
import type { Definitions } from '../definitions/definitions.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import type { CollectionRights } from './collection-rights.ts';
import { listedRules } from './listed-rules.ts';
import { type Account, type Outcome, type Refusal, type Refused, reasonsOf } from './refusals.ts';
import type { Judged } from './rule-list.ts';
import type { Referred } from './verdicts.ts';

/** An entry of `extensions.access`. docs/guide/view-as.md */
export interface Decision extends Refused {
  /** Undefined if it holds for a list, or for all documents. */
  readonly id: string | undefined;
  readonly allowed: boolean;
  readonly reason: string;
  readonly rules: readonly (Outcome & { readonly text: string | undefined })[];
}

export class Decisions {
  readonly #definitions: Definitions;
  readonly #rightsIn: (collection: string) => CollectionRights;
  /** The newest for each action on a document or field. */
  readonly #bySubject = new Map<string, Account>();
  /** Whether some were left out. */
  isCut = false;

  constructor(definitions: Definitions, rightsIn: (collection: string) => CollectionRights) {
    this.#definitions = definitions;
    this.#rightsIn = rightsIn;
  }

  get all(): readonly Decision[] {
    return Array.from(this.#bySubject.values(), (account) => this.#decisionOf(account));
  }

  listed(collection: string): void {
    this.#note(() => this.#rightsIn(collection).accountsOfList(collection));
  }

  read(document: StoredDocument, referred: Referred): void {
    this.#note(() => this.#rightsIn(document.collection).accountsOfRead(document, referred));
  }

  /** To be called once the rules have allowed it. */
  wrote(action: 'create' | 'update' | 'remove', judged: Judged): void {
    this.#note(() => this.#rightsIn(judged.document.collection).accountsOfWrite(action, judged));
  }

  /** A refusal ends the operation, so it takes the place of the last decision if there is no other. */
  refused({ members: { rules, ...about }, id }: Refusal): void {
    const account = { about, id, allowed: false, rules };
    if (this.#set(account)) return;
    this.#bySubject.delete([...this.#bySubject.keys()].at(-1) ?? '');
    this.#set(account);
  }

  #note(accounts: () => readonly Account[]): void {
    if (!this.isCut) for (const account of accounts()) this.#set(account);
  }

  /** @returns false if there is no room */
  #set(account: Account): boolean {
    const { collection, action, field } = account.about;
    const subject = JSON.stringify([collection, account.id, action, field]);
    const hasRoom = this.#bySubject.size < accessLimits.accessDecisions || this.#bySubject.has(subject);
    if (hasRoom) this.#bySubject.set(subject, account);
    else this.isCut = true;
    return hasRoom;
  }

  #decisionOf(account: Account): Decision {
    const { about, id, allowed, rules } = account;
    const name = this.#definitions.get(about.collection)?.name;
    const listed = listedRules(this.#definitions).find((collection) => collection.name === name)?.rules;
    const withText = (outcome: Outcome) => {
      const rule = listed?.find((one) => one.name === outcome.rule);
      return { ...outcome, text: rule && [rule.users, ...rule.conditions].join('; ') };
    };
    return { ...about, id, allowed, reason: reasonsOf(account), rules: rules.map(withText) };
  }
}
