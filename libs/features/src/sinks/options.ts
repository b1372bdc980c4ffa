/** The options of sinks: the destinations of change events. */
import { optionalRow, within } from '../../../options/src/option-row.ts';
import { documents } from '../../../options/src/option-type.ts';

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
