/** Loads if the user may reserve numbers of a sequence. */
export { HeldNumbers } from '../mutations/held-numbers.ts';
export * from './shared.ts';
