/**
 * The parts of the engine that load with the second chunk. Without them, the engine leaves aggregates to the server,
 * does not validate operations, and makes no digests of replaced values.
 */
import { bindAggregates } from './aggregates/bindings.ts';
import { replacedValuesOf } from './replaced-values.ts';
import { errorsIn } from './validation.ts';

export const engineExtension = { bindAggregates, errorsIn, replacedValuesOf };

export type EngineExtension = typeof engineExtension;
