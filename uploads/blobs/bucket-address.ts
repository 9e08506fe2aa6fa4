/** The address of a bucket, as an operator writes it: `s3://bucket/prefix`. */

export interface BucketAddress {
  readonly name: string;
  /** The beginning of all keys: empty, or with a slash at its end. */
  readonly prefix: string;
  /** The URL of the S3-compatible server; undefined for Amazon's own. */
  readonly endpoint: string | undefined;
  /** Undefined for the one that is set for all AWS tools. */
  readonly region: string | undefined;
  /** Whether requests may have Amazon's checksums, for which some other servers refuse them. */
  readonly hasChecksums: boolean;
  /** Whether the bucket's name goes into the path of a request, or else into its host. */
  readonly isPathStyle: boolean;
}

const pattern = /^s3:\/\/([a-z0-9][a-z0-9.-]{1,61}[a-z0-9])(?:\/([\w!.*'()/-]*))?$/;

/**
 * @param environment has the server's address and region in the variables of all AWS tools
 * @throws {RangeError}
 */
export function parseBucketAddress(
  text: string,
  environment: Readonly<Record<string, string | undefined>>,
): BucketAddress {
  const [, name, folder = ''] = pattern.exec(text) ?? [];
  if (name === undefined)
    throw new RangeError('give the address of an S3-compatible bucket, such as s3://bucket/prefix');
  const { AWS_ENDPOINT_URL_S3, AWS_ENDPOINT_URL, AWS_REGION, AWS_DEFAULT_REGION } = environment;
  const endpoint = AWS_ENDPOINT_URL_S3 || AWS_ENDPOINT_URL || undefined;
  const parts = folder.split('/').filter((part) => part !== '');
  return {
    name,
    prefix: parts.map((part) => `${part}/`).join(''),
    endpoint,
    // Servers other than Amazon's need one for signatures, and most take any.
    region: AWS_REGION || AWS_DEFAULT_REGION || (endpoint === undefined ? undefined : 'us-east-1'),
    hasChecksums: endpoint === undefined || Boolean(environment.AWS_REQUEST_CHECKSUM_CALCULATION),
    // Names such as bucket.localhost rarely resolve where people run a server of their own.
    isPathStyle: forcedPathStyle(environment.AWS_S3_FORCE_PATH_STYLE) ?? endpoint !== undefined,
  };
}

/** @throws {RangeError} */
function forcedPathStyle(text = ''): boolean | undefined {
  const word = text.trim().toLowerCase();
  if (word === '') return undefined;
  if (['true', '1', 'yes', 'on'].includes(word)) return true;
  if (['false', '0', 'no', 'off'].includes(word)) return false;
  throw new RangeError('set AWS_S3_FORCE_PATH_STYLE to true or false');
}

/** The same text for all spellings of one address. */
export const formatBucketAddress = ({ name, prefix }: BucketAddress): string => `s3://${name}/${prefix}`.slice(0, -1);
