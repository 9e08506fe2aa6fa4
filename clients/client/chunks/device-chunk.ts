/**
 * What early.ts downloads for the stored rows. A bundler groups modules by the chunks that reach them, and many small
 * files compress badly. So each chunk in this folder also exports something that reaches all of the chunks before it.
 */
export { clientOf } from '../create-client.ts';
export * from '../session/device-chunk.ts';
