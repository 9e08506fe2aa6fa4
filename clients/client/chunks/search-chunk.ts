/** Loads if a collection has a text index. Its code registers itself as it loads. */
export { wordCode } from '../../../replica/query/text/word-counts.ts';
export * from './shared.ts';
