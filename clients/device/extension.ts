/**
 * V98. What an engine can begin without. Until it has this, it leaves aggregates to the server, and takes each document
 *      for valid.
 */
import { bindAggregates } from './aggregates/bindings.ts';
import { errorsIn } from './validation.ts';

export const engineExtension = { bindAggregates, errorsIn };

export type EngineExtension = typeof engineExtension;
