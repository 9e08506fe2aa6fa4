/** Loads if a collection has a text index. */
export { wordCode } from '../../../replica/query/text/word-counts.ts';
export * from './shared.ts';
