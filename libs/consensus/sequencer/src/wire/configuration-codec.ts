/**
 * The binary encoding of a Raft configuration (the membership): a u8 format, `MEMBERS`, and from
 * format 2 on `DISKS`. In a log entry, the common entry header comes first. `decodeConfiguration`
 * throws `DecodeError` if the bytes are malformed or the configuration is not valid.
 */
import { decodeConfigurationBody, encodeConfigurationBody } from '@kvstore/contract';
import type { EntryHeader } from '@kvstore/contract';
import {
  isValidConfiguration,
  type Configuration,
  type ConfigurationAt,
  type Entry,
} from '@kvstore/raft';
import {
  ByteReader,
  ByteWriter,
  DecodeError,
  Field,
  isNodeId,
  list,
  type NodeId,
  struct,
} from '@kvstore/std';

const FORMAT = 2;

const NODES = list(Field.u16, Field.nodeId);
const MEMBERS = struct({
  voters: NODES,
  outgoing: NODES,
  learners: NODES,
  joining: NODES,
  removed: NODES,
  priorities: list(Field.u16, struct({ node: Field.nodeId, priority: Field.u32 })),
});
const DISKS = list(Field.u16, struct({ node: Field.nodeId, disk: Field.name8 }));

export function encodeConfiguration(configuration: Configuration): Uint8Array {
  const writer = new ByteWriter().u8(FORMAT);
  MEMBERS.write(writer, configuration);
  DISKS.write(writer, configuration.disks);
  return writer.finish();
}

export function decodeConfiguration(bytes: Uint8Array): Configuration {
  const reader = new ByteReader(bytes);
  const format = reader.u8();
  if (format < 1 || format > FORMAT) throw new DecodeError('unknown configuration format');
  const configuration = { ...MEMBERS.read(reader), disks: format === 1 ? [] : DISKS.read(reader) };
  reader.end();
  if (!isValidConfiguration(configuration)) throw new DecodeError('not a valid configuration');
  return configuration;
}

export function encodeConfigurationEntry(
  header: EntryHeader,
  configuration: Configuration,
): Uint8Array {
  return encodeConfigurationBody(header, encodeConfiguration(configuration));
}

/** Undefined when the body is not a configuration. The core drops an append with such an entry. */
export function decodeConfigurationEntry(body: Uint8Array): Configuration | undefined {
  try {
    const bytes = decodeConfigurationBody(body);
    return bytes === undefined ? undefined : decodeConfiguration(bytes);
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
}

/** Decodes the configuration entries of a log. Throws `DecodeError` for one that cannot be read. */
export function configurationsOf(entries: readonly Entry[]): ConfigurationAt[] {
  return entries.map(({ index, body }) => {
    const configuration = decodeConfigurationEntry(body);
    if (configuration === undefined) throw new DecodeError(`entry ${index} is not a configuration`);
    return { index, configuration };
  });
}

export function decodeNode(reader: ByteReader): NodeId {
  const name = reader.name8();
  if (!isNodeId(name)) throw new DecodeError('bad node id');
  return name;
}
