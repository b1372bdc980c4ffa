/** The options of sinks: the destinations of change events. */
import { mappingList, optionalRow, inSection } from '@kvstore/options';

export const sinkOptions = {
  sinkDestinations: {
    ...optionalRow(
      'sink_destinations',
      mappingList,
      'Where sinks may deliver changes: a list of `{name, type, …}`. A sink picks one by its name.',
    ),
    ...inSection('sinks', 'destinations'),
  },
} as const;
