/**
 * A key of KMS can only be used in the region of its ARN. The region is undefined if `key` is an id
 * or an alias.
 */
export function regionOfArn(key: string): string | undefined {
  return /^arn:[^:]+:kms:([a-z\d-]+):/.exec(key)?.[1];
}
