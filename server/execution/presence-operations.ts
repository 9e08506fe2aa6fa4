/**
 * The operations of presence, which are too frequent for the path of the others.
 * - `setPresence` has no transaction, idempotency key or cost, and is audited only if it fails. Its time is counted.
 * - An event of a room is the same for all who may read it, so it is executed and serialised once for each selection,
 *   whatever the rights of its readers are.
 */
import { type GraphQLSchema, Kind, type SelectionSetNode } from 'graphql';
import { invariant } from '../../common/invariant.ts';
import { memoized } from '../../common/memoized.ts';
import type { MaybePromise } from '../../replica/environment/turns.ts';
import { RoomEvent } from '../../replica/presence/room.ts';
import { canonicalJson } from '../../replica/values/canonical-json.ts';
import { ofPresence } from '../../resolvers/presence.ts';
import { fragmentsOf } from '../operation/fragments.ts';
import { requestError } from '../operation/graphql-errors.ts';
import type { Operation } from '../operation/operation-cache.ts';
import { isDryRun, type OperationRequest, type Prepared } from '../operation/request.ts';
import type { Result } from '../operation/result.ts';
import { Payload } from '../subscriptions/payload.ts';
import type { Runner, RunnerOptions } from './runner.ts';

/** How many of an operation's root fields are those of presence. */
type Share = 'none' | 'some' | 'all';

export class PresenceOperations {
  readonly #options: RunnerOptions;
  readonly #runner: Runner;
  readonly #shareOf: (operation: Operation) => Share;
  readonly #payloadsOf = memoized((_: RoomEvent) => new Map<string, MaybePromise<Payload>>());

  constructor(options: RunnerOptions, runner: Runner) {
    this.#options = options;
    this.#runner = runner;
    this.#shareOf = memoized((operation) => shareOf(options.schema, operation));
  }

  has(operation: Operation): boolean {
    return this.#shareOf(operation) !== 'none';
  }

  /** Runs a mutation with `setPresence`. @throws {GraphQLError} it cannot run in this operation or transport */
  set(operation: Operation, request: OperationRequest): MaybePromise<Result> {
    if (request.visitor === undefined) {
      throw requestError('setPresence lasts as long as its connection: send it over a WebSocket', 'BAD_REQUEST');
    }
    if (isDryRun(request)) throw requestError('setPresence takes effect at once: leave out dryRun', 'BAD_REQUEST');
    if (this.#shareOf(operation) === 'some') {
      const problem = 'setPresence is no part of a transaction: send it in an operation without other mutations';
      throw requestError(problem, 'BAD_REQUEST');
    }
    using view = this.#options.replica.read();
    return this.#runner.execute(operation, request, this.#runner.contextOf(request, view), request.visitor());
  }

  /** @param prepared a subscription to a room, without custom resolvers */
  eventExecutor({ operation, request: asked }: Prepared): (event: unknown) => MaybePromise<Payload> {
    const { query, operationName, variables, principal } = asked;
    const selection = canonicalJson([operationName ?? null, variables ?? null, query]);
    const request = { operationName, principal, variables, client: undefined };
    return (event) => {
      invariant(event instanceof RoomEvent, 'a subscription to a room has its events');
      const payloads = this.#payloadsOf(event);
      const known = payloads.get(selection);
      if (known !== undefined) return known;
      const result = this.#runner.executeEvent(operation, request, this.#runner.schemaContextOf(request), event);
      const payload = result instanceof Promise ? result.then((come) => new Payload(come)) : new Payload(result);
      payloads.set(selection, payload);
      return payload;
    };
  }
}

function shareOf(schema: GraphQLSchema, { definition, document }: Operation): Share {
  const fields = schema.getRootType(definition.operation)?.getFields() ?? {};
  const fragments = fragmentsOf(document);
  const found = new Set<boolean>();
  // A set visits what is added meanwhile, and each fragment once.
  const selectionSets = new Set<SelectionSetNode | undefined>([definition.selectionSet]);
  for (const selectionSet of selectionSets) {
    for (const selection of selectionSet?.selections ?? []) {
      if (selection.kind === Kind.INLINE_FRAGMENT) selectionSets.add(selection.selectionSet);
      else if (selection.kind === Kind.FRAGMENT_SPREAD)
        selectionSets.add(fragments.get(selection.name.value)?.selectionSet);
      else if (selection.name.value !== '__typename')
        found.add(fields[selection.name.value]?.extensions.isPresence === ofPresence.isPresence);
    }
  }
  if (!found.has(true)) return 'none';
  return found.has(false) ? 'some' : 'all';
}
