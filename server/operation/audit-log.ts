/**
 * The audit log: one line of JSON for each mutation, each write of a job, each upload, each backup, each refused
 * request and each request as another principal. It says who did what to which documents, and never holds a value:
 * neither variables nor the text of a query. Each line is bounded in length.
 */
import type { Principal } from '../../access/principal.ts';
import { accessLimits } from '../../common/limits/access.ts';
import type { Operation } from './operation-cache.ts';
import { isDryRun, type OperationRequest } from './request.ts';
import { codeOf, type Result } from './result.ts';
import type { TouchedDocuments } from './touched-documents.ts';

/** Whoever sent a request. */
interface Sender {
  readonly principal: Principal;
  readonly address?: string | undefined;
}

/** Codes of refusals: somebody tried what they may not do. Faults in a query are none. */
const refusals: ReadonlySet<string | undefined> = new Set([
  'UNAUTHENTICATED',
  'FORBIDDEN',
  'UNTRUSTED_DOCUMENT',
  'RATE_LIMITED',
  'OPERATION_TOO_COSTLY',
]);

export class AuditLog {
  readonly #write: (line: string) => void;
  readonly #now: () => number;

  /** @param write takes whole lines @param now milliseconds since 1970 */
  constructor(write: (line: string) => void, now: () => number) {
    this.#write = write;
    this.#now = now;
  }

  /** @param operation undefined if it was refused before it was found */
  operation(operation: Operation | undefined, request: OperationRequest, result: Result): void {
    const code = codeOf(result);
    const { operation: kind = 'operation', name } = operation?.definition ?? {};
    if (kind !== 'mutation' && !refusals.has(code) && !request.principal.viewed) return;
    const { operationName, documentId, extensions, touched } = request;
    this.#record(request, kind, code, {
      operationName: shortened(operationName ?? name?.value),
      documentId: shortened(documentId ?? hashIn(extensions)),
      dryRun: isDryRun(request) || undefined,
      ...touched?.members,
      causality: result.extensions?.causality,
    });
  }

  /** A transaction of a handler, a schedule or expiry. One that writes only the job's own records has no line. */
  job(
    actor: Sender & { readonly name: string },
    { members }: TouchedDocuments,
    outcome: { readonly token: string } | { readonly error: unknown },
  ): void {
    if (!('documents' in members)) return;
    const about = { job: actor.name, ...members };
    if ('token' in outcome) this.#record(actor, 'job', undefined, { ...about, causality: outcome });
    else this.#record(actor, 'job', codeOfThrown(outcome.error), about);
  }

  /** @param outcome the attachment's id, or the error */
  upload(sender: Sender, outcome: string | Error): void {
    if (typeof outcome === 'string') this.#record(sender, 'upload', undefined, { attachment: outcome });
    else this.#record(sender, 'upload', codeOfThrown(outcome), {});
  }

  /** A request for a copy of all documents. @param error undefined if the copy is about to be sent */
  backup(sender: Sender, error?: unknown): void {
    this.#record(sender, 'backup', error === undefined ? undefined : codeOfThrown(error), {});
  }

  /** A request that was refused before anybody looked into it. */
  refused(sender: Sender, code: string): void {
    this.#record(sender, 'request', code, {});
  }

  #record({ principal, address }: Sender, action: string, code: string | undefined, members: object): void {
    const time = new Date(this.#now()).toISOString();
    const who = { ...whoIs(principal), address: shortened(address) };
    this.#write(`${JSON.stringify({ time, action, outcome: code ?? 'OK', ...who, ...members })}\n`);
  }
}

/** Who made a request. What the admin does through `viewAs` is not logged under the viewed user's name. */
function whoIs({ subject, roles, isAdmin, viewed }: Principal): object {
  if (!viewed) return { subject: shortened(subject), admin: isAdmin || undefined };
  return { admin: true, viewAs: { subject: shortened(subject), roles: shortened(roles.join(' ')) || undefined } };
}

const codeOfThrown = (error: unknown): string =>
  error instanceof Error && 'code' in error ? String(error.code) : 'INTERNAL_SERVER_ERROR';

const shortened = (text: unknown): string | undefined =>
  typeof text === 'string' ? text.slice(0, accessLimits.auditedNameCharacters) : undefined;

/** The hash that names an automatic persisted query. */
function hashIn(extensions: OperationRequest['extensions']): unknown {
  const persisted = extensions?.persistedQuery;
  return typeof persisted === 'object' && persisted !== null ? Reflect.get(persisted, 'sha256Hash') : undefined;
}
