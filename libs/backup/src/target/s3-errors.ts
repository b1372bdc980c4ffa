/**
 * Maps errors of an S3 server, the AWS SDK and the network to `BackupError`.
 *
 * Servers generally use the standard S3 error codes. A few have codes of their own for a full disk
 * or a quota. Unknown errors are classified by their HTTP status.
 */
import { systemCodeOf } from '@kvstore/std';
import { BackupError, type BackupErrorCode } from '../backup-error.ts';

type Diagnosis = readonly [code: BackupErrorCode, message: string, remedy: string];

const BAD_CREDENTIALS: Diagnosis = [
  'TARGET_DENIED',
  'the credentials are refused',
  'Correct the access key and its secret, or renew them.',
];
const NO_CREDENTIALS: Diagnosis = [
  'TARGET_DENIED',
  'there are no credentials',
  'Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or give the machine a role.',
];
const NO_PERMISSION: Diagnosis = [
  'TARGET_DENIED',
  'a permission is missing',
  'Allow s3:ListBucket, s3:GetObject, s3:PutObject, s3:DeleteObject and s3:AbortMultipartUpload.',
];
const NO_BUCKET: Diagnosis = [
  'TARGET_INVALID',
  'there is no such bucket',
  'Create the bucket, or correct its name.',
];
const WRONG_REGION: Diagnosis = [
  'TARGET_INVALID',
  'the bucket is in another region',
  'Set the region of the bucket.',
];
const NO_REGION: Diagnosis = [
  'TARGET_INVALID',
  'no valid region is set',
  'Set the region of the bucket.',
];
const NO_HOST: Diagnosis = [
  'TARGET_INVALID',
  'the host name cannot be resolved',
  'Correct the endpoint or the region.',
];
const NOT_S3: Diagnosis = [
  'TARGET_INVALID',
  'the endpoint is not an S3 server',
  'Correct the endpoint: it must be the address of the S3 API, not of a web console.',
];
const CERTIFICATE: Diagnosis = [
  'TARGET_INVALID',
  'the certificate of the server is not trusted',
  'Set NODE_EXTRA_CA_CERTS to the file that contains its CA certificate.',
];
const CLOCK_SKEW: Diagnosis = [
  'TARGET_DENIED',
  'the clocks of this machine and of the server differ',
  'Set the clock of this machine.',
];
const FULL: Diagnosis = [
  'TARGET_FULL',
  'the server is full, or a quota is used up',
  'Free up space there, or keep fewer backups.',
];
const REPLACED: Diagnosis = [
  'TARGET_UNREACHABLE',
  'the object was replaced while it was being read',
  'Repeat it.',
];
const UNREACHABLE: Diagnosis = [
  'TARGET_UNREACHABLE',
  'the server is not responding correctly',
  'Check that it is running and reachable from this machine.',
];
/** Swift answers 503 when its disks are full, as it does when it is overloaded. */
const SERVER_ERROR: Diagnosis = [
  'TARGET_UNREACHABLE',
  'the server is not responding correctly',
  'Check its log: it may be overloaded, or out of space.',
];
const ARCHIVED: Diagnosis = [
  'TARGET_INVALID',
  'the object is in an archive',
  'Restore it from the archive first, and exclude backups from the rule that archives them.',
];
const REFUSED: Diagnosis = [
  'TARGET_INVALID',
  'the server refuses the request',
  'Check that the server supports the feature mentioned in its message.',
];

const DIAGNOSES: ReadonlyMap<string, Diagnosis> = new Map([
  ['InvalidAccessKeyId', BAD_CREDENTIALS],
  ['SignatureDoesNotMatch', BAD_CREDENTIALS],
  ['InvalidToken', BAD_CREDENTIALS],
  ['ExpiredToken', BAD_CREDENTIALS],
  ['TokenRefreshRequired', BAD_CREDENTIALS],
  ['CredentialsProviderError', NO_CREDENTIALS],
  ['TokenProviderError', NO_CREDENTIALS],
  ['NoSuchBucket', NO_BUCKET],
  ['InvalidBucketName', NO_BUCKET],
  ['PermanentRedirect', WRONG_REGION],
  ['AuthorizationHeaderMalformed', WRONG_REGION],
  ['IllegalLocationConstraintException', WRONG_REGION],
  ['RequestTimeTooSkewed', CLOCK_SKEW],
  ['PreconditionFailed', REPLACED],
  ['InvalidObjectState', ARCHIVED],
  // The request was damaged or delayed in transit. OperationAborted and NoSuchUpload occur when a
  // request is repeated after a lost response.
  ['RequestTimeout', UNREACHABLE],
  ['IncompleteBody', UNREACHABLE],
  ['BadDigest', UNREACHABLE],
  ['OperationAborted', UNREACHABLE],
  ['NoSuchUpload', UNREACHABLE],
  // The codes that Ceph, MinIO and Swift use for a full disk or an exceeded quota.
  ['QuotaExceeded', FULL],
  ['XMinioStorageFull', FULL],
  ['XMinioAdminBucketQuotaExceeded', FULL],
  ['EntityTooLarge', FULL],
  ['ENOTFOUND', NO_HOST],
  ['EPROTO', NOT_S3],
  ['CERT_HAS_EXPIRED', CERTIFICATE],
  ['DEPTH_ZERO_SELF_SIGNED_CERT', CERTIFICATE],
  ['SELF_SIGNED_CERT_IN_CHAIN', CERTIFICATE],
  ['UNABLE_TO_GET_ISSUER_CERT_LOCALLY', CERTIFICATE],
  ['UNABLE_TO_VERIFY_LEAF_SIGNATURE', CERTIFICATE],
  ['ERR_TLS_CERT_ALTNAME_INVALID', CERTIFICATE],
]);

const MESSAGE_LENGTH_MAX = 200;

/** `target` is the target's name, for the message. */
export function s3Error(error: unknown, target: string): BackupError {
  if (error instanceof BackupError) return error;
  const [code, message, remedy] = diagnose(error);
  const detail = detailOf(error);
  return new BackupError(code, `${target}: ${message} (${detail})`, remedy, error);
}

export function notS3Error(target: string): BackupError {
  const [code, message, remedy] = NOT_S3;
  return new BackupError(code, `${target}: ${message}`, remedy);
}

export function s3Status(error: unknown): number | undefined {
  const metadata = (error as { readonly $metadata?: { readonly httpStatusCode?: number } } | null)
    ?.$metadata;
  return metadata?.httpStatusCode;
}

function diagnose(error: unknown): Diagnosis {
  const { name, code, message } = error as Partial<Record<'name' | 'code' | 'message', unknown>>;
  for (const identifier of [name, code, systemCodeOf(error)]) {
    const known = typeof identifier === 'string' ? DIAGNOSES.get(identifier) : undefined;
    if (known) return known;
  }
  if (/^(Region is missing|Invalid region)/.test(String(message))) return NO_REGION;
  const status = s3Status(error);
  if (status === 507) return FULL;
  if (status === 401 || status === 403) return NO_PERMISSION;
  if (status === 501) return REFUSED;
  if (status === 500 || status === 503) return SERVER_ERROR;
  if (status === undefined || status >= 500 || status === 408 || status === 429) return UNREACHABLE;
  return hasS3Code(error) ? REFUSED : NOT_S3;
}

/** Whether the response carried an S3 error code. */
function hasS3Code(error: unknown): boolean {
  return typeof (error as { readonly Code?: unknown }).Code === 'string';
}

/** Describes the error in one line, because a proxy's message may be a whole page. */
function detailOf(error: unknown): string {
  const status = s3Status(error);
  // Without an S3 error code, the message only says that the SDK could not parse the response. The
  // status is more useful.
  if (status !== undefined && !hasS3Code(error)) return `HTTP ${status}`;
  const { name, message } = error as Partial<Record<'name' | 'message', unknown>>;
  const nameAndMessage = [name, message].filter((text) => typeof text === 'string' && text !== '');
  // An aggregate error for several addresses of a host has a code but no message.
  const text = [...nameAndMessage, ...(message === '' ? [systemCodeOf(error)] : [])].join(': ');
  return text.replaceAll(/\s+/g, ' ').slice(0, MESSAGE_LENGTH_MAX);
}
