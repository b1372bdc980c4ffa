/** Loaded by `main.ts` after the compile cache is on, so that the imports use it. */
import { runCommand } from './command.ts';

await runCommand(process.argv.slice(2), process.env);
