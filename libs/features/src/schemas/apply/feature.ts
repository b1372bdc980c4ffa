/** Schemas in the state machine: it refuses a write that was validated with outdated schemas. */
import { type ApplyFeature } from '@kvstore/state-machine';
import { SchemaDigests } from './schema-digests.ts';
import { schemaKind } from './schema-kind.ts';

export const schemas: ApplyFeature = {
  definitionKinds: [schemaKind],
  open(keyspace) {
    const digests = new SchemaDigests(keyspace.definitions);
    return {
      tables: [digests],
      refuseCommand: (command) => digests.refusal(command, keyspace.revision),
    };
  },
};
