/** The schemas feature of the state machine: rejects writes that were validated against outdated schemas. */
import { type ApplyFeature } from '@kvstore/state-machine';
import { SchemaDigests } from './schema-digests.ts';
import { schemaKind } from './schema-kind.ts';

export const schemas: ApplyFeature = {
  definitionKinds: [schemaKind],
  open(keyspace) {
    const digests = new SchemaDigests(keyspace.definitions);
    return {
      tables: [digests],
      refuseCommand: (command) => digests.refusalOfWrite(command, keyspace.revision),
    };
  },
};
