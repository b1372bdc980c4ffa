/** The exports of the schemas API for tests. */
export { SchemaGate } from './schema-gate.ts';
