/** Loads once a restore of the site has taken rows from the device. */
export { LostList } from '../lost/lost-list.ts';
export * from './shared.ts';
