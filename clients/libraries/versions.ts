/**
 * An adapter refuses a version of its library with which it cannot work. The peer ranges in package.json stay open,
 * because npm enforces them also for an app that does not use the adapter.
 */
const rangesByLibrary = {
  '@apollo/client': '3.14 to 4',
  '@urql/core': '5 to 6',
  'relay-runtime': '16 to 21',
};

export class UnsupportedVersionError extends Error {
  override readonly name = 'UnsupportedVersionError';
  readonly code = 'UNSUPPORTED_VERSION';

  /** @param version Relay and urql do not tell theirs, so their adapters look for the features that they need */
  constructor(library: keyof typeof rangesByLibrary, version = 'the installed version') {
    super(`Tideline needs ${library} ${rangesByLibrary[library]}, not ${version}: install a version in that range`);
  }
}
