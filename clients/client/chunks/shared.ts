/**
 * Each optional chunk re-exports this, so that a bundler sees it as importing all code of a plain app. A bundler puts
 * modules into one file only if the same chunks import them, and would otherwise split that code into many small files.
 */
export { clientOf, DeviceLayer, openParts } from './second-chunk.ts';
