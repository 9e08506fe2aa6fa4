/** What early.ts downloads for the sync. device-chunk.ts says why it exports more than that. */
export * from '../session/second-chunk.ts';
export { clientOf, DeviceLayer } from './device-chunk.ts';
