/** What apps and tests use of schemas. */
export { SCHEMA_KIND, schemaDigest } from './schema-digests.ts';
