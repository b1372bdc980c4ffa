/** Seeded bugs of founding. The model in `test/sim/founding` catches them, not the simulator. */
import type { Mutant } from './mutant.ts';

const file = 'libs/consensus/sequencer/src/start/founding.ts';

export const FOUNDING_MUTANTS: readonly (Mutant & { readonly caughtBy: string })[] = [
  {
    id: 'M30',
    title: 'a founder that has lost its disk takes part again under its name',
    caughtBy: 'F1',
    edits: [
      {
        file,
        find: 'if (founders[self] === disk) return',
        replace: 'if (self in founders) return',
      },
    ],
  },
  {
    id: 'B75',
    title: 'an added member that has lost its disk takes part again under its name',
    caughtBy: 'F1',
    edits: [
      {
        file,
        find: 'if (admitted[self] === disk) return',
        replace: 'if (self in admitted) return',
      },
    ],
  },
  {
    id: 'B76',
    title: 'founders do not wait for the answers of the other known nodes',
    caughtBy: 'F2',
    edits: [
      {
        file,
        find: 'const missing = required.filter(',
        replace: 'const missing = initial.filter(',
      },
    ],
  },
];
