/** Recognises a database or its dump, which the import cannot read, and says how to export a table from it. */

const remedies: readonly (readonly [RegExp, string])[] = [
  [
    /^PGDMP|^--\s+-- PostgreSQL database (?:cluster )?dump/,
    `a dump of PostgreSQL: restore it, and export each table with psql -c "\\copy TABLE to 'TABLE.csv' csv header"`,
  ],
  [
    /^SQLite format 3\0|^PRAGMA \w+ ?=/,
    `a database or a dump of SQLite: export each table with sqlite3 -json DATABASE 'select * from TABLE'`,
  ],
  [
    /^(?:-- (?:MySQL|MariaDB|phpMyAdmin SQL) dump|\/\*M?!\d)/i,
    `a dump of MySQL: restore it, and export each table as CSV or JSON`,
  ],
  [
    /^(?:--.*[\r\n]\s*|\/\*(?:[^*]|\*(?!\/))*\*\/\s*)*(?:BEGIN(?: TRANSACTION)?;|(?:INSERT INTO|(?:CREATE|DROP) TABLE) |SET \w+ = )/,
    'SQL: run it in a database, and export each table as CSV or JSON',
  ],
];

/** Comments before the first statement are short, and a longer text would slow the patterns. */
const startCharacters = 2_000;

/** @param start of a file @throws {Error} it is SQL */
export function refuseSql(start: string): void {
  const remedy = remedies.find(([pattern]) => pattern.test(start.slice(0, startCharacters)))?.[1];
  if (remedy !== undefined) throw new Error(`line 1: the file is ${remedy}`);
}
