/**
 * Environment variables for every test process. Without them, the AWS SDK would ask the metadata
 * address for credentials, and send requests without an endpoint to Amazon. Nothing listens at the
 * endpoint set here.
 */
export const OFFLINE_AWS = {
  AWS_EC2_METADATA_DISABLED: 'true',
  AWS_ENDPOINT_URL: 'http://127.0.0.1:9',
};
