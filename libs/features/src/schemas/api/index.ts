/** What tests use of the API of schemas. */
export { SchemaGate } from './schema-gate.ts';
