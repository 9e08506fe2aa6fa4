/** Each optional chunk exports this, so that it reaches all code of a plain app. device-chunk.ts says why. */
export { clientOf, DeviceLayer, openParts } from './second-chunk.ts';
