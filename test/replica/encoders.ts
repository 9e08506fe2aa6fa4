/** The encoders of deltas, each run to its end at once. */
import * as codec from '../../replica/codec/delta-codec.ts';
import { atOnce, type Steps } from '../../replica/environment/turns.ts';
import * as batch from '../../replica/log/batch.ts';

const finished =
  <Arguments extends readonly unknown[], Result>(encode: (...given: Arguments) => Steps<Result>) =>
  (...given: Arguments): Result =>
    atOnce(encode(...given));

export const encodeDelta = finished(codec.encodeDelta);
export const encodeBatch = finished(codec.encodeBatch);
export const batchOf = finished(batch.batchOf);
