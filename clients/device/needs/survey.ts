/** A survey is a run of a query that only finds out what the query needs. */
import type { GraphQLFormattedError } from 'graphql';
import { LiveState } from '../events.ts';
import { Execution } from '../execution.ts';
import { Paused } from '../pace.ts';
import type { Plan, PlannedField } from '../plan.ts';
import type { Ground } from '../reader.ts';
import type { IdRead, Reads } from '../reads.ts';
import { ownRowsIn } from './own-rows.ts';
import type { Needs } from './planned-needs.ts';
import { type SurveyOptions, SurveyReader } from './survey-reader.ts';

export interface Survey {
  readonly needs: Needs;
  /** The needs stay the same until a change touches these reads, or a missing scope comes. */
  readonly reads: Reads;
  /** Whether a resolver has used a `count` of the server. Another count may make the query read other rows. */
  readonly dependsOnCounts?: boolean;
  /** Why the device cannot run the query at all. */
  readonly errors?: readonly GraphQLFormattedError[] | undefined;
}

/** @param documents further rows that the query needs @throws {Paused} */
export function surveyOf(
  ground: Ground,
  plan: Plan | undefined,
  documents: readonly IdRead[],
  options: SurveyOptions = {},
): Survey {
  const reader = new SurveyReader(ground, options);
  for (const { collection, id } of documents) reader.needRow(collection, id);
  if (plan === undefined || plan.root === 'Mutation') return { needs: reader.needs(), reads: reader.reads };
  for (const field of plan.fields) {
    const execution = new Execution(reader);
    execution.holes = [];
    try {
      const planned = plan.planned(field);
      for (const { collection, id } of ownRowsIn(planned.shape, ground.api)) reader.needRow(collection, id);
      execution.run([plan.root === 'Query' ? planned : withFirstEvent(planned, reader)]);
    } catch (error) {
      // A blank stand-in for a missing row may have caused the failure. The needs found before it still count.
      if (error instanceof Paused) throw error;
    }
  }
  return { needs: reader.needs(), reads: reader.reads, dependsOnCounts: reader.dependsOnCounts };
}

function withFirstEvent(field: PlannedField, { context }: SurveyReader): PlannedField {
  const state = field.resolve(undefined, field.args, context, field.info);
  return { ...field, resolve: () => (state instanceof LiveState ? state.everything() : undefined) };
}
