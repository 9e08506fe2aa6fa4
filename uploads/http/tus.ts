/** The only import of tus, which users do not install: scripts/bundle-libraries.js puts it into this file's build. */
export { DataStore, ERRORS, Server, Upload } from '@tus/server';
