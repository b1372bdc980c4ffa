/** The options of sinks: the destinations of change events. */
import { documents, optionalRow, within } from '@kvstore/options';

export const sinkOptions = {
  sinkDestinations: {
    ...optionalRow(
      'sink_destinations',
      documents,
      'Where sinks may deliver changes: a list of `{name, type, …}`. A sink picks one by its name.',
    ),
    ...within('sinks', 'destinations'),
  },
} as const;
