/** The only import of tus, which users do not install: scripts/bundle-libraries.js puts it into this file's build. */
export { DataStore, ERRORS, type Lock, type Locker, type RequestRelease, Server, Upload } from '@tus/server';
