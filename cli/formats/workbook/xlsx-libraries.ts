/** The only import of these two, which users do not install: scripts/bundle-libraries.js puts them into this file. */
export { strFromU8, strToU8, type Unzipped, unzipSync, zipSync } from 'fflate';
export { type CellValue, default as readWorkbook } from 'read-excel-file/universal';
