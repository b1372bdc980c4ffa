/** The exports of the schemas feature for apps and tests. */
export { SCHEMA_KIND, schemaDigest } from './schema-digests.ts';
