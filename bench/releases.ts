/** The commit of each release. Commands, messages and results name a release by its version. */
const commitsByRelease: Readonly<Record<string, string>> = {
  'preview-1': '193dced',
  'preview-2': '2786244',
  '0.1.0': '1d97a457',
  '0.2.0': '0697735b',
  '0.3.0': '9fcc75e0',
  '0.4.0': 'c20064ec',
};

export const isRelease = (name: string): boolean => Object.hasOwn(commitsByRelease, name);

/** @param name a release, or any revision that Git knows @returns a revision for Git */
export const revisionOf = (name: string): string => commitsByRelease[name] ?? name;
