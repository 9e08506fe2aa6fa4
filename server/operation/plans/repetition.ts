/**
 * Executes a repeated operation by a plan from its second time on, if the first execution succeeded. Introspection of a
 * large schema has a plan at once: it always succeeds, and takes a multiple of the time without one. So has a
 * subscription, which is there to be repeated.
 */
import type { DocumentNode, ExecutionResult, GraphQLSchema, OperationDefinitionNode } from 'graphql';
import type { Variables } from './input.ts';
import { type Data, NotPlannedError, Plan } from './plan.ts';

export class Repetition {
  readonly #schema: GraphQLSchema;
  readonly #document: DocumentNode;
  readonly #definition: OperationDefinitionNode;
  readonly #room: number;
  #state: 'untried' | 'to plan' | 'left to graphql-js';
  #plan: Plan | undefined;

  /** @param document valid @param room the maximum number of planned fields */
  constructor(
    schema: GraphQLSchema,
    document: DocumentNode,
    definition: OperationDefinitionNode,
    room: number,
    isIntrospection: boolean,
  ) {
    this.#schema = schema;
    this.#document = document;
    this.#definition = definition;
    this.#room = room;
    this.#state = isIntrospection || definition.operation === 'subscription' ? 'to plan' : 'untried';
  }

  /** Whether there is a plan: only then should a caller prepare anything for execute(). */
  get isPlanned(): boolean {
    return this.#planned() !== undefined;
  }

  /**
   * Executes the operation by its plan. Undefined: graphql-js must execute it from the start. The resolver
   * calls made here are then discarded, and errors thrown here will be thrown again. So it is if the promise
   * resolves to undefined.
   */
  execute(
    variables: Variables | null | undefined,
    contextValue: unknown,
    rootValue: unknown,
  ): Data | Promise<Data | undefined> | undefined {
    const plan = this.#planned();
    if (plan === undefined) return undefined;
    try {
      const data = plan.execute(variables ?? {}, contextValue, rootValue);
      // An operation that fails after a while would take twice as long each time.
      return data instanceof Promise ? data.catch(() => this.#leave()) : data;
    } catch (error) {
      if (error instanceof NotPlannedError) this.#leave();
      return undefined;
    }
  }

  /**
   * Must be called with the result of an execution by graphql-js. A plan would be useless for a mutation that was
   * asynchronous.
   */
  learn(executed: ExecutionResult | Promise<ExecutionResult>): void {
    if (executed instanceof Promise) {
      if (this.#definition.operation === 'mutation') this.#leave();
      else if (this.#state === 'untried') executed.then((result) => this.learn(result)).catch(() => undefined);
    } else if (executed.errors === undefined && this.#state === 'untried') this.#state = 'to plan';
  }

  #planned(): Plan | undefined {
    if (this.#plan !== undefined || this.#state !== 'to plan') return this.#plan;
    try {
      this.#plan = new Plan(this.#schema, this.#document, this.#definition, this.#room);
    } catch {
      this.#leave();
    }
    return this.#plan;
  }

  #leave(): undefined {
    this.#state = 'left to graphql-js';
    this.#plan = undefined;
  }
}
