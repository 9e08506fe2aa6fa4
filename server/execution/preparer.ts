/** Finds the operation of a request, and checks what can be checked before it runs. */
import { anonymous } from '../../access/principal.ts';
import { ForbiddenError } from '../../common/errors.ts';
import { deviceDocuments } from '../../common/sync-documents.ts';
import { appSchema, hidesGeneratedApi } from '../../schema/app-schema.ts';
import { withDeclaredRoots } from '../../schema/own-schema.ts';
import { checkNotOutdated } from '../operation/client-protocol.ts';
import { isFromDevice } from '../operation/device.ts';
import { withExactVariables } from '../operation/exact-variables.ts';
import { checkLargeVariables } from '../operation/large-variables.ts';
import { Operations } from '../operation/operation-cache.ts';
import type { PersistedDocuments } from '../operation/persisted-documents.ts';
import { asksForIdentities, type OperationRequest, Prepared } from '../operation/request.ts';
import { needsGeneratedApi, needsGenericApi } from '../operation/whole-schema.ts';
import type { RunnerOptions } from './runner.ts';
import { asTried, type TrialOptions } from './trials.ts';

interface PreparerOptions extends Pick<RunnerOptions, 'schema' | 'isSchemaPublic' | 'spending'>, TrialOptions {
  readonly documents: PersistedDocuments;
}

export class Preparer {
  readonly #options: PreparerOptions;
  readonly #operations: Operations;
  /** The same, unless users see a smaller schema. */
  readonly #operationsOfUsers: Operations;
  /** Adds the global ids of documents to a user's query. The users' own schema may lack those fields. */
  readonly #identifying: Operations;
  readonly #needsWholeSchema: typeof needsGenericApi;

  constructor(options: PreparerOptions) {
    const [ofUsers, validation] = [appSchema(options.schema), { hideSuggestions: !options.isSchemaPublic }];
    this.#options = options;
    this.#operations = new Operations(options.schema, validation);
    this.#operationsOfUsers = ofUsers === options.schema ? this.#operations : new Operations(ofUsers, validation);
    const isClosed = hidesGeneratedApi(options.schema);
    this.#identifying = isClosed
      ? new Operations(withDeclaredRoots(options.schema), validation)
      : this.#operationsOfUsers;
    this.#needsWholeSchema = isClosed ? needsGeneratedApi : needsGenericApi;
  }

  /** @returns the errors in the request, if there are any */
  prepare(request: OperationRequest): Prepared | readonly unknown[] {
    const { schema, documents, spending, rightsOf, isSchemaPublic } = this.#options;
    try {
      spending?.checkTime(request);
      checkNotOutdated(request);
      const sent = documents.textOf(request);
      const isOne = this.#operations === this.#operationsOfUsers;
      const isWhole = isOne || this.#needsWholeSchema(request, sent, rightsOf(request.principal));
      const operations = isWhole ? this.#operations : this.#operationsOfUsers;
      const run = request.rewritten ?? sent;
      const operation = operations.find(run, request.operationName ?? undefined);
      if (!('definition' in operation)) return operation;
      if (operation.readsSchema && !isSchemaPublic && !request.principal.isAdmin) {
        throw new ForbiddenError('the schema is for the admin only: send ADMIN_SECRET, or set INTROSPECTION=everyone');
      }
      const tried = asTried(withoutPresumedUser(request, sent), operation, this.#options);
      checkLargeVariables(tried, operation.definition, schema);
      const exact = withExactVariables(tried, operation.definition, schema);
      // A retry is known by the text that its client sends, and equal subscriptions by the text that runs.
      const query = operation.definition.operation === 'mutation' ? sent : run;
      const isIdentified = asksForIdentities(request) && operation.definition.operation === 'query';
      const identifying = isWhole || operation.readsSchema ? operations : this.#identifying;
      const executed = isIdentified ? identifying.identified(operation, run.length) : operation;
      return new Prepared(executed, query === request.query ? exact : { ...exact, query });
    } catch (error) {
      return [error];
    }
  }
}

/**
 * A device's request that states no user runs as a visitor's, whatever cookie its browser adds. The device would
 * otherwise store the rows and writes of different users together.
 */
function withoutPresumedUser(request: OperationRequest, text: string): OperationRequest {
  const isVisitor = request.principal.isPresumed && (isFromDevice(request) || deviceDocuments.has(text));
  return isVisitor ? { ...request, principal: anonymous } : request;
}
